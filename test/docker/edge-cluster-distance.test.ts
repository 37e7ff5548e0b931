import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed } from "vitest";
import { eventually, outcome } from "../support/programs.ts";
import { ThreeMachines } from "./edge-cluster.ts";

const cluster = new ThreeMachines("203.0.113");
const { all: machines, at: machine, addressOf } = cluster;

/** Logs each POST before responding, and accepts requests for a second after its stop signal. */
const application = `const server = require("http").createServer((request, answer) => request.resume().on("end", () => {
		if (request.method === "POST") console.log(request.url);
		answer.end("shop");
	})).listen(5000);
	process.on("SIGTERM", () => setTimeout(() => server.close(() => process.exit()), 1000))`;

beforeAll(async () => {
	await cluster.start("disco-demo-api");
	// A round trip between two machines crosses four cables, so it takes 100 ms, and 1 % of the packets are lost each
	// way.
	await Promise.all([0, 1, 2].map((at) => cluster.lengthenCable(at, { delayMs: 25, lossPercent: 0.5 })));
}, 600_000);
beforeEach(() => onTestFailed(async () => console.error(await cluster.describe())));
afterAll(() => cluster.stop(), 180_000);

async function runShop(at: number, name: string): Promise<void> {
	const labels = ["-eSERVICE_5000_NAME=shop", "-eSERVICE_5000_ROUTE=shop.test"];
	await machine(at).docker("run", "-d", `--name=${name}`, ...labels, "disco-demo-api", "node", "-e", application);
}

/** Sends a POST to the first machine's balancer, and returns the status. */
async function post(path: string): Promise<string> {
	const options = ["-ks", "--max-time", "30", "-o", "/dev/null", "-w", "%{http_code}", "-d", "order"];
	const target = ["--resolve", "shop.test:443:127.0.0.1", `https://shop.test${path}`];
	return (await outcome(...machine(0).command("curl", ...options, ...target))).stdout;
}

it("distant machines that lose packets form a cluster, and no POST fails or arrives twice while its container moves", async () => {
	await cluster.formCluster();
	await runShop(1, "first");
	for (const each of machines) await each.answers("shop.test", "shop");
	await cluster.allVote();
	const ways = await eventually("all links work", () => machine(0).disco("routes", "shop.test"), 60_000);
	expect(ways).toContain("across the link from m0, m2");

	const statuses: Promise<string>[] = [];
	const timer = setInterval(() => statuses.push(post(`/${statuses.length}`)), 100);
	try {
		await eventually("some POSTs", () => statuses.length >= 30);
		await machine(1).docker("stop", "first");
		await runShop(2, "second");
		await machine(2).answers("shop.test", "shop");
		const count = statuses.length;
		await eventually("more POSTs", () => statuses.length >= count + 30);
	} finally {
		clearInterval(timer);
	}
	expect((await Promise.all(statuses)).filter((status) => status !== "200")).toEqual([]);
	const logs = (await machine(1).docker("logs", "first")) + (await machine(2).docker("logs", "second"));
	expect(logs.trim().split("\n").sort()).toEqual(statuses.map((_, at) => `/${at}`).sort());
}, 600_000);

it("the others serve a new container after the leader has lost its power, and report no problem once it is back", async () => {
	const peers = await machine(0).disco("operator", "raft", "list-peers");
	const lost = [0, 1, 2].find((at) => new RegExp(`${addressOf(at)}:8300 +leader`).test(peers)) as number;
	const [one, other] = [machine((lost + 1) % 3), machine((lost + 2) % 3)];
	await cluster.setCable(lost, "down");
	await machine(lost).docker("kill", "disco");
	const news = await one.run("news", "-eSERVICE_5000_ROUTE=news.test");
	for (const each of [one, other]) await each.answers("news.test", news);

	await cluster.setCable(lost, "up");
	await machine(lost).docker("start", "disco");
	await machine(lost).answers("news.test", news);
	for (const each of machines) await eventually("no problem", () => each.disco("routes"), 90_000);
}, 600_000);
