import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { startCluster, type TestCluster } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { background, eventually, succeed, whileRunning } from "../support/programs.ts";

// The four built programs work together with a cluster of three servers and a client agent.

const dir = temporaryDir();
let cluster: TestCluster;
beforeAll(async () => {
	cluster = await startCluster(newNetwork(), { multiplier: 2 });
});
afterAll(async () => {
	await cluster?.close();
	rmSync(dir, { recursive: true });
});

const options = () => ({ cwd: dir, env: { CONSUL_HTTP_ADDR: `${cluster.clientAgent.host}:8500` } });
const disco = (...args: readonly string[]) => succeed(process.execPath, [resolve("dist/disco.js"), ...args], options());

function start(name: string, ...args: readonly string[]) {
	const started = background(process.execPath, [resolve(`dist/${name}.js`), ...args], options());
	onTestFinished(() => started.stop());
	return started;
}

it("disco-template follows what disco-registrator registers", async () => {
	const { host } = cluster.clientAgent;
	const [services, rendered] = [join(dir, "services"), join(dir, "servers.cfg")];
	mkdirSync(services);
	writeFileSync(join(dir, "servers.ctmpl"), '{{ range service "api" }}{{ .Address }}:{{ .Port }}{{ end }}');
	const tools = [
		start("disco-registrator", "-ip", host, "-source", `dir=${services}`, `consul://${host}:8500`),
		start("disco-template", "-template", "servers.ctmpl:servers.cfg"),
	];
	const shows = (text: string) =>
		whileRunning(tools, `a file with "${text}"`, () => existsSync(rendered) && readFileSync(rendered, "utf8") === text);
	await shows("");
	writeFileSync(join(services, "api.json"), JSON.stringify({ image: "api", network_mode: "host", expose: [9001] }));
	await shows(`${host}:9001`);
	rmSync(join(services, "api.json"));
	await shows("");
});

it("disco-env restarts its program when a key changes", async () => {
	await disco("kv", "put", "service/api/prod/COLOR", "blue");
	const env = start("disco-env", "-prefix", "service/api/prod", "sh", "-c", 'echo "color $COLOR"; exec sleep 600');
	await whileRunning([env], "the first value", () => env.output().includes("color blue"));
	await disco("kv", "put", "service/api/prod/COLOR", "green");
	await whileRunning([env], "the second value", () => env.output().includes("color green"));
});

it("the cluster keeps its keys and accepts new ones after its leader is killed", async () => {
	await disco("kv", "put", "before", "kept");
	const leader = await cluster.leader();
	await eventually("three voters", async () => (await leader.client.status.peers()).length === 3);
	await leader.end("SIGKILL");
	await eventually("a write without the first leader", () => disco("kv", "put", "after", "new"));
	expect(await disco("kv", "get", "-recurse")).toMatch(/^after:new\nbefore:kept\n/);
});
