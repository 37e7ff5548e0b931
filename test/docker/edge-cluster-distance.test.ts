import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed, onTestFinished } from "vitest";
import { newDir } from "../routes/support.ts";
import { applicationMount } from "../support/application.mjs";
import { startCrowdProgram } from "../support/crowd/program.ts";
import { eventually } from "../support/programs.ts";
import { ThreeMachines } from "./edge-cluster.ts";

const cluster = new ThreeMachines("203.0.113");
const { all: machines, at: machine, addressOf } = cluster;
const dir = newDir();
const deliveries = join(dir.path, "deliveries");

beforeAll(async () => {
	await cluster.start("disco-demo-api");
	// A round trip between two machines crosses four cables, so it takes 100 ms, and 1 % of the packets are lost each
	// way.
	await Promise.all([0, 1, 2].map((at) => cluster.lengthenCable(at, { delayMs: 25, lossPercent: 0.5 })));
}, 600_000);
beforeEach(() => onTestFailed(async () => console.error(await cluster.describe())));
afterAll(() => cluster.stop().finally(dir.remove), 180_000);

/** Starts a shop that accepts requests for a second after its stop signal. */
async function runShop(at: number, name: string): Promise<void> {
	const labels = ["SERVICE_5000_NAME=shop", "SERVICE_5000_ROUTE=shop.test"];
	const settings = [`VERSION=${name}`, "STOP_MS=1000", "FINISHES_REQUESTS=true", "DELIVERIES=/deliveries"];
	const variables = [...labels, ...settings].map((each) => `--env=${each}`);
	const mounts = [`--volume=${applicationMount}`, `--volume=${deliveries}:/deliveries`];
	await machine(at).docker(
		"run",
		"-d",
		`--name=${name}`,
		...variables,
		...mounts,
		"--user=0",
		"disco-demo-api",
		"node",
		"/app.mjs",
	);
}

it("distant machines that lose packets form a cluster, and no POST fails or arrives twice while its container moves", async () => {
	writeFileSync(deliveries, "");
	await cluster.formCluster();
	await runShop(1, "first");
	for (const each of machines) await each.answers("shop.test", "shop");
	await cluster.allVote();
	const ways = await eventually("all links work", () => machine(0).disco("routes", "shop.test"), 60_000);
	expect(ways).toContain("across the link from m0, m2");

	const sites = [{ url: "https://shop.test/", address: "127.0.0.1" }];
	const node = machine(0).command(process.execPath).flat();
	const crowd = await startCrowdProgram(node, { sites, perSecond: 20, patienceMs: 30_000, deliveries });
	onTestFinished(async () => void (await crowd.stop()));
	const untilServedBy = (name: string) =>
		eventually(
			`some responses of ${name}`,
			async () => {
				const { streak } = await crowd.report();
				return streak.version === name && streak.count >= 60;
			},
			90_000,
		);

	await untilServedBy("first");
	await machine(1).docker("stop", "first");
	await runShop(2, "second");
	await untilServedBy("second");

	const { failures, details } = await crowd.stop();
	expect(failures, details).toEqual({});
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
