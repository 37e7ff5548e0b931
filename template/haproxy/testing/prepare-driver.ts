import { once } from "node:events";
import { createServer } from "node:net";
import { createInterface } from "node:readline";
import { onTestFinished } from "vitest";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { startEmbeddedAgent } from "../../../test/support/embedded-agent.ts";
import { scratchDir } from "../../../test/support/scratch.ts";
import { defaultHaproxyConfig } from "../../config/index.ts";
import { Driver } from "../driver.ts";
import { createNodeAccess } from "../node-access.ts";
import { sectionText } from "../section.ts";
import { createModel } from "./runtime-model.ts";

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
export async function prepare() {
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
			access: createNodeAccess(nodeClock, silentLogger),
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
