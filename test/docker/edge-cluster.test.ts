import { once } from "node:events";
import { get } from "node:https";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { ThreeMachines } from "./edge-cluster.ts";
import { runEcho, upgrade, withoutFailedRequest } from "./edge-upgrade.ts";

const cluster = new ThreeMachines("10.78.0", { 1: "old" });
const { all: machines, at: machine, addressOf } = cluster;
const published = (at: number, host: string) => ["-p", `${addressOf(at)}::5000`, "-e", `SERVICE_5000_ROUTE=${host}`];
const closedLabels = ["ROUTE=closed.test", "ROUTE_2=tcp://db.internal:5432", "ROUTE_2_CALLERS=shop", "NAME=closed"];
const closedOptions = closedLabels.flatMap((label) => ["-e", `SERVICE_5000_${label}`]);
let ca = "";

beforeAll(() => cluster.start("disco-demo-api"), 600_000);
beforeEach(() =>
	onTestFailed(async () => {
		for (const each of machines) console.error(await each.logs());
	}),
);
afterAll(() => cluster.stop(), 180_000);

const routes = async (at: number, ...words: readonly string[]) => {
	const { stdout, stderr } = await outcome(
		...machine(at).command("docker", "exec", "disco", "disco", "routes", ...words),
	);
	return stdout + stderr;
};

it("a single disco-edge becomes the first machine, and every machine serves every container with its certificates", async () => {
	const first = machine(0);
	await first.start(["-node=m0"]);
	const shop = await first.run("shop", ...published(0, "shop.test"));
	await first.answers("shop.test", shop);
	ca = await first.authority();
	await first.disco("kv", "put", "kept", "yes");
	await first.docker("rm", "-f", "disco");
	const token = await cluster.formCluster();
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

it("the link admits a balancer's certificate, and refuses that of the server agent next to it", async () => {
	const file = async (path: string) => JSON.parse(await machine(0).docker("exec", "disco", "cat", `/data/${path}`));
	const ask = ({ certificate: cert, privateKey: key }: Record<"certificate" | "privateKey", string>) => {
		const options = { cert, key, servername: "ping.x.link", rejectUnauthorized: false, agent: false };
		return once(get({ host: addressOf(1), port: 8303, ...options }), "response").then(
			([response]) => response.resume().statusCode,
			() => "refused",
		);
	};
	const [{ identity }, agent] = [await file("balancer/link.json"), await file("agent/cluster/identity.json")];
	await expect.poll(() => ask(identity), { timeout: 60_000 }).toBe(204);
	expect(agent.certificate).toContain("BEGIN CERTIFICATE");
	expect(await ask(agent)).toBe("refused");
}, 120_000);

it("no request fails while the machines are upgraded in turn", async () => {
	const hosts = machines.map((_, at) => `echo${at}.test`);
	await Promise.all(hosts.map((host, at) => runEcho(machine(at), host)));
	for (const each of machines) for (const host of hosts) await each.answers(host, "echo", ca);
	await cluster.allVote();

	// Stopping an old container closes its streams (docs/reference/edge.md), so none is held. Few requests open a new
	// connection, because each also costs a handshake on the link, which fails after a second on a busy machine.
	const kinds = ["freshPost", "post", "post", "http2", "http2", "briefWebSocket", "idle"] as const;
	const visits = { addresses: [0, 1, 2].map(addressOf), hosts, kinds };
	await withoutFailedRequest(machine(0), visits, async () => {
		for (const each of machines) await upgrade(each);
	});
	await cluster.allVote();
}, 600_000);

it("a firewall in front of the link or of a name inside is a problem that names the rule", async () => {
	const firewall = (change: string, port: number) =>
		succeed(...machine(1).command("iptables", change, "INPUT", "-p", "tcp", "--dport", `${port}`, "-j", "DROP"));
	const closed = await machine(1).run("closed", ...closedOptions);
	for (const each of machines) await each.answers("closed.test", closed, ca);
	await firewall("-I", 5432);
	await expect
		.poll(() => routes(1, "tcp://db.internal:5432"), { timeout: 60_000 })
		.toMatch(/ufw allow to [\d.]+ port 5432/);
	expect(await routes(2, "tcp://db.internal:5432")).not.toMatch(/ufw|unknown/);
	await firewall("-I", 8303);
	await expect.poll(() => routes(2)).toMatch(/link from m0 to m1 .*\n.*ufw allow from 10.78.0.1 to any port 8303/);
	await firewall("-D", 8303);
	await machine(0).answers("closed.test", closed, ca);
}, 300_000);

it("two machines serve old and new routes after the first one has failed, and it returns", async () => {
	const shop = await machine(1).run("shop", ...published(1, "shop.test"));
	for (const at of [1, 2]) await machine(at).answers("shop.test", shop, ca);
	await cluster.allVote();
	await cluster.setCable(0, "down");
	await machine(0).docker("kill", "disco");
	for (const at of [1, 2]) {
		for (let turn = 0; turn < 4; turn++) expect(await machine(at).get("shop.test", ca)).toContain(shop);
	}
	await machine(2).docker("rm", "-f", "blog");
	const news = await machine(2).run("blog", ...published(2, "news.test"));
	for (const at of [1, 2]) await machine(at).answers("news.test", news, ca);

	await cluster.setCable(0, "up");
	await machine(0).docker("start", "disco");
	await machine(0).answers("news.test", news, ca);
}, 600_000);

it("the other machines keep the containers of a disco-edge that restarts while Docker keeps running", async () => {
	const listChecks = () => machine(0).disco("watch", "-type=checks", "-state=any");
	await machine(1).docker("stop", "disco");
	expect(await listChecks()).not.toContain("_unconfirmed:m1:");

	await machine(1).docker("start", "disco");
	const shop = (await machine(1).docker("inspect", "-f", "{{.Config.Hostname}}", "shop")).trim();
	await machine(1).answers("shop.test", shop, ca);
	await eventually("it has a leader", () => machine(1).disco("catalog", "services"), 90_000);
	await cluster.allVote();
}, 600_000);

it("a machine that stops withdraws its containers, and serves them at their new ports when it starts without a leader", async () => {
	const own = machine(1);
	const shop = (await own.docker("inspect", "-f", "{{.Config.Hostname}}", "shop")).trim();
	const port = (await own.docker("port", "shop")).trim().split(":").at(-1);
	await cluster.stopWithDocker(1);
	expect(await machine(0).disco("watch", "-type=checks", "-state=critical")).toContain("_unconfirmed:m1:shop:5000");
	for (const at of [0, 2]) await machine(at).docker("kill", "disco");
	await own.docker("kill", "shop");
	await own.run("other", "-p", `${addressOf(1)}:${port}:5000`);
	await own.docker("start", "shop", "disco");
	const firstResponse = (at: number) => eventually("an answer", () => machine(at).get("shop.test", ca), 90_000);
	expect(await firstResponse(1)).toContain(shop);

	await own.docker("rm", "-f", "closed");
	await own.answers("closed.test", await own.run("successor", ...closedOptions), ca);
	await expect.poll(() => routes(1)).toMatch(/local view.*closed\.test|closed\.test.*local view/s);

	await machine(2).docker("start", "disco");
	await machine(0).docker("start", "disco");
	const other = (await own.docker("inspect", "-f", "{{.Config.Hostname}}", "other")).trim();
	const responses: string[] = [];
	const reachesShop = async () => {
		responses.push(await firstResponse(2));
		return responses.at(-1)?.includes(shop);
	};
	await eventually("the other machine serves it", reachesShop, 90_000);
	expect(responses.filter((text) => text.includes(other))).toEqual([]);
}, 600_000);
