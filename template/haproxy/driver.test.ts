import { once } from "node:events";
import { createServer } from "node:net";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { defaultHaproxyConfig } from "../config/index.ts";
import { defaultSetKey } from "../dependencies/default-protection.ts";
import { Driver } from "./driver.ts";
import { sectionText } from "./section.ts";
import { createModel } from "./testing/runtime-model.ts";

/** Serves a model of HAProxy with the empty backend `web`. */
async function startModel(path: string) {
	const model = Object.assign(createModel("3.2.0"), { isHanging: false });
	model.backends.set("web", []);

	const server = createServer((socket) => {
		createInterface(socket)
			.on("line", (line) => model.isHanging || socket.write(`${line.startsWith("prompt") ? "\n" : model.ask(line)}> `))
			.on("error", () => socket.destroy());
	}).listen(path);
	await once(server, "listening");
	onTestFinished(() => void server.close());
	return model;
}

/** Prepares a driver for `web`, whose port 1 has no route, port 2 an open route, and port 3 a protected one. */
async function prepare() {
	const dir = scratchDir();
	const agent = await startEmbeddedAgent();
	const model = await startModel(dir.path("s"));

	const register = (Service: string, Port: number, Meta = {}) =>
		agent.direct.catalog.register({ Node: "m", Address: "10.0.0.1", Service: { ID: `i${Port}`, Service, Port, Meta } });
	await register("web", 1);
	await register("web", 2, { route: "a.example.com" });
	await register("web", 3, { route: "b.example.com", route_auth: "staff" });

	const fileFor = (service: string) =>
		`global\n\tstats socket ${dir.path("s")} level admin\nbackend web\n${sectionText({ backend: "web", service, slots: 0, options: "", servers: [] })}\n`;
	dir.write("cfg", fileFor("web"));

	function createDriver() {
		const rewrite = async (text: string) => dir.write("cfg", text);
		const destination = {
			reloadedBy: "command",
			loadTimeoutMs: 1,
			waitMs: 0,
			canRepair: false,
			verifies: false,
			rewrite,
		} as const;
		const driver = new Driver(defaultHaproxyConfig(dir.path("cfg")), destination, new Map(), {
			client: agent.client,
			clock: nodeClock,
			random: nodeRandom,
			log: silentLogger,
			waitMs: 60_000,
			passive: false,
			once: false,
			findBlockedPort: async () => "a port is in use",
			onRenderDue() {},
			onMaintenanceDue: () => void due.push(driver),
		});
		onTestFinished(() => driver.close());
		return driver;
	}

	const due: Driver[] = [];
	const ports = () =>
		(model.backends.get("web") ?? [])
			.filter(({ admin, weight }) => admin === "ready" && weight > 0)
			.map(({ port }) => port)
			.sort((a, b) => a - b);
	return { ...agent, dir, model, register, fileFor, createDriver, due, ports };
}

it("serves no instance that its labels or the default set protect", async () => {
	const { createDriver, direct, ports } = await prepare();
	await createDriver().start();
	await expect.poll(ports).toEqual([1, 2]);

	await direct.kv.put(defaultSetKey, "AUTH=staff");
	await expect.poll(ports).toEqual([1]);
});

it.each([
	["after HAProxy has it", false, [1, 2, 4]],
	["even if HAProxy hangs", true, [1, 2]],
])("gives the template a new server %s", async (_, isHanging, expected) => {
	const { createDriver, register, model, ports } = await prepare();
	const driver = createDriver();
	await driver.settled(60_000);
	const { signal } = new AbortController();
	const backend = await driver.read("web", "web", signal);

	model.isHanging = isHanging;
	const portsForTemplate = backend.waiters
		.until(() => backend.lines?.includes(":4") === true, 60_000, signal)
		.then(ports);
	await register("web", 4);
	expect(await portsForTemplate).toEqual(expected);
});

it("serves no instance with a route if the token may not read the default set", async () => {
	const { createDriver, replies, ports } = await prepare();
	replies[`GET /v1/kv/${defaultSetKey}`] = 403;

	await createDriver().settled(60_000);
	expect(ports()).toEqual([1]);
});

it("changes no server until the default set is known", async () => {
	const { createDriver, replies, model } = await prepare();
	replies[`GET /v1/kv/${defaultSetKey}`] = 500;
	const driver = createDriver();
	await driver.start();

	await expect.poll(() => driver.status().Backends[0]?.Error).toContain("500");
	expect(model.log).toEqual([]);
});

it("sends another service's instances only to a process that has loaded its rules, also after a restart", async () => {
	const { createDriver, register, fileFor, dir, model, ports } = await prepare();
	await register("admin", 9);
	const first = createDriver();
	await first.settled(60_000);

	const write = await first.prepareWrite(fileFor("admin"));
	await write.before();
	dir.write("cfg", fileFor("admin"));
	write.after();
	await expect(first.checkPorts()).rejects.toThrow("a port is in use");
	await expect(first.confirm()).rejects.toMatchObject({ code: "HAPROXY_NOT_LOADED" });
	await first.settled(60_000);
	expect([write.needsReload, ports(), dir.isPrivate(".cfg.reload")]).toEqual([true, [1, 2], true]);
	await first.close();

	const second = createDriver();
	await second.settled(60_000);
	expect(ports()).toEqual([1, 2]);

	model.pid++;
	await second.confirm();
	await expect.poll(ports).toEqual([9]);
});

it.each([
	["writes the current servers to its file", "", true],
	["does not overwrite a file that was edited", "# edited\n", false],
])("%s", async (_, edit, hasServers) => {
	const { createDriver, dir, due } = await prepare();
	const driver = createDriver();
	await driver.settled(60_000);
	dir.write("cfg", dir.read("cfg") + edit);

	await expect.poll(() => due).toContain(driver);
	await driver.maintain("succeeded", /* isStuck */ false);
	expect(dir.read("cfg").includes("10.0.0.1:1")).toBe(hasServers);
});
