import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed } from "vitest";
import { type DockerEngine, startEngine } from "../support/docker-engine.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { type EdgeMachine, edgeMachine } from "./edge-machine.ts";

// Follows docs/three-machines.md with three engines. Their containers get the same addresses, as on real machines.

const engines: DockerEngine[] = [];
const machines: EdgeMachine[] = [];
const machine = (at: number) => machines[at] as EdgeMachine;
const addressOf = (at: number) => `10.78.0.${at + 1}`;
const published = (at: number, host: string) => ["-p", `${addressOf(at)}::5000`, "-e", `SERVICE_5000_ROUTE=${host}`];
let ca = "";

beforeAll(async () => {
	// The bridge is in the network namespace of the test's own engine.
	await succeed("sh", ["-c", "ip link add machines type bridge && ip link set machines up"]);
	for (const at of [0, 1, 2]) {
		const engine = await startEngine();
		engines.push(engine);
		machines.push(edgeMachine(engine.inside, join(engine.folder, "docker.sock")));
		const inside = engine.inside.join(" ");
		const namespace = readFileSync(join(engine.folder, "netns"), "utf8").trim();
		const script = `ip link add machine${at} type veth peer name lan netns ${namespace}
			ip link set machine${at} master machines up
			${inside} sh -ec 'ip addr flush dev v0; ip addr add ${addressOf(at)}/24 dev lan; ip link set lan up'
			docker save disco-edge disco-demo-api | ${inside} docker load`;
		await succeed("sh", ["-ec", script], { timeoutMs: 180_000 });
	}
	// Docker's rules would otherwise drop the packets that cross this bridge.
	await succeed("iptables", ["-I", "FORWARD", "-i", "machines", "-j", "ACCEPT"]);
}, 600_000);
beforeEach(() =>
	onTestFailed(async () => {
		for (const each of machines) console.error(await each.logs());
	}),
);
afterAll(async () => {
	for (const each of machines) await each.remove("shop", "blog", "closed", "other");
	await Promise.all(engines.map((engine) => engine.stop()));
	await succeed("ip", ["link", "delete", "machines"]);
}, 180_000);

it("a single disco-edge becomes the first machine, and every machine serves every container with its certificates", async () => {
	const first = machine(0);
	await first.start(["-node=m0"]);
	const shop = await first.run("shop", ...published(0, "shop.test"));
	await first.answers("shop.test", shop);
	ca = await first.authority();
	await first.disco("kv", "put", "kept", "yes");
	await first.docker("rm", "-f", "disco");
	await first.start(["init"]);
	const line = await eventually(
		"a join token",
		() => first.disco("cluster", "token", "create", "-uses=2", "server"),
		90_000,
	);
	const token = line.trim().split(" ").at(-1) ?? "";
	for (const at of [1, 2]) await machine(at).start(["join", token, `-node=m${at}`]);
	const blog = await machine(2).run("blog", ...published(2, "blog.test"));
	for (const each of machines) {
		await each.answers("shop.test", shop, ca);
		await each.answers("blog.test", blog, ca);
	}
	expect(await first.disco("kv", "get", "kept")).toBe("yes\n");

	const secret = (await machine(1).docker("exec", "disco", "cat", "/data/agent/cluster/routes.key")).trim();
	expect(Buffer.from(secret, "base64")).toHaveLength(32);
	await first.disco("snapshot", "save", "/tmp/snapshot");
	const readable = [
		await first.disco("kv", "get", "-recurse", ""),
		await first.docker("exec", "disco", "zcat", "/tmp/snapshot"),
	];
	for (const each of machines) readable.push(await each.logs(), await each.docker("top", "disco", "-eo", "pid,args"));
	for (const hidden of [secret, token, "PRIVATE KEY"])
		expect(readable.filter((text) => text.includes(hidden))).toEqual([]);
}, 600_000);

it("a port that is not published is served nowhere, and the log says what to publish", async () => {
	await machine(1).run("closed", "-e", "SERVICE_5000_ROUTE=closed.test");
	for (const each of machines) await each.answers("closed.test", "503", ca);
	const routes = async () =>
		(await outcome(...machine(2).command("docker", "exec", "disco", "disco", "routes"))).stdout;
	await eventually("a machine that has joined shows the route", async () => (await routes()).includes("closed.test"));
	expect(await machine(1).logs()).toContain(`publish it with -p ${addressOf(1)}::5000`);
}, 300_000);

it("two machines serve old and new routes after the first one has failed, and it returns", async () => {
	const shop = await machine(1).run("shop", ...published(1, "shop.test"));
	for (const at of [1, 2]) await machine(at).answers("shop.test", shop, ca);
	const voters = async () => (await machine(0).disco("operator", "raft", "list-peers")).match(/ true /g)?.length;
	await eventually("three servers vote", async () => (await voters()) === 3, 90_000);
	// A request on a kept connection to a silent machine is not repeated, because it may have had an effect.
	const firstShop = (await machine(0).docker("port", "shop", "5000")).trim();
	for (const at of [1, 2]) {
		const kept = () => succeed(...machine(at).command("ss", "-Htn", "state", "established", "dst", firstShop));
		await eventually("no kept connection", async () => (await kept()) === "");
	}
	await succeed("ip", ["link", "set", "machine0", "down"]);
	await machine(0).docker("kill", "disco");
	for (const at of [1, 2]) {
		for (let turn = 0; turn < 4; turn++) expect(await machine(at).get("shop.test", ca)).toContain(shop);
	}
	await machine(2).docker("rm", "-f", "blog");
	const news = await machine(2).run("blog", ...published(2, "news.test"));
	for (const at of [1, 2]) await machine(at).answers("news.test", news, ca);

	await succeed("ip", ["link", "set", "machine0", "up"]);
	await machine(0).docker("start", "disco");
	await machine(0).answers("news.test", news, ca);
}, 600_000);

it("a machine that stops withdraws its containers, and serves them at their new ports when it starts without a leader", async () => {
	const own = machine(1);
	const shop = (await own.docker("inspect", "-f", "{{.Config.Hostname}}", "shop")).trim();
	const port = (await own.docker("port", "shop")).trim().split(":").at(-1);
	await own.docker("stop", "disco");
	expect(await machine(0).disco("watch", "-type=checks", "-state=critical")).toContain("_unconfirmed:m1:shop:5000");
	for (const at of [0, 2]) await machine(at).docker("kill", "disco");
	await own.docker("kill", "shop");
	await own.run("other", "-p", `${addressOf(1)}:${port}:5000`);
	await own.docker("start", "shop", "disco");
	const firstAnswer = (at: number) => eventually("an answer", () => machine(at).get("shop.test", ca), 90_000);
	expect(await firstAnswer(1)).toContain(shop);

	await machine(2).docker("start", "disco");
	await machine(0).docker("start", "disco");
	const other = (await own.docker("inspect", "-f", "{{.Config.Hostname}}", "other")).trim();
	const answers: string[] = [];
	const reachesShop = async () => {
		answers.push(await firstAnswer(2));
		return answers.at(-1)?.includes(shop);
	};
	await eventually("the other machine serves it", reachesShop, 90_000);
	expect(answers.filter((text) => text.includes(other))).toEqual([]);
}, 600_000);
