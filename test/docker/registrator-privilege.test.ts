import { chmod, chown, mkdtemp, readFile, rm } from "node:fs/promises";
import http from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Background, background, eventually, outcome, succeed } from "../support/programs.ts";
import { agents, curl, removeContainers, run, start, waitForServiceCount } from "./registrator-world.ts";

// Tests that the registrator uses only the Docker API calls that docs/reference/registrator.md lists, and that it works
// without root.

const agent = agents.find(({ name }) => name === "disco");
if (agent === undefined) throw new Error("disco is one of the agents");
const group = 4444;
const user = 4445;

/** Converts the calls in the document's table, such as `GET /containers/{id}/json`, to request patterns. */
function allowedCalls(documentation: string): RegExp[] {
	return [...documentation.matchAll(/^\| `GET (\/\S+)`/gm)].map(
		([, path = ""]) => new RegExp(`^GET (/v[0-9.]+)?${path.replace("{id}", "[0-9a-f]+")}$`),
	);
}

describe("disco-registrator behind a filtering proxy", () => {
	let dir: string;
	let proxy: http.Server;
	let registry: Background;
	let registrator: Background;
	const asked = new Set<string>();
	const refused: string[] = [];

	beforeAll(async () => {
		await removeContainers();
		const allowed = allowedCalls(await readFile("docs/reference/registrator.md", "utf8"));
		const engine = new URL(process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock").pathname;

		proxy = http.createServer((request, response) => {
			const call = `${request.method} ${(request.url ?? "").split("?")[0]}`;
			const rule = allowed.find((pattern) => pattern.test(call));

			if (rule === undefined) {
				refused.push(call);
				response.writeHead(403).end();
				return;
			}

			asked.add(rule.source);
			const { method, url: path, headers } = request;

			const forwarded = http.request({ socketPath: engine, method, path, headers }, (reply) => {
				response.writeHead(reply.statusCode ?? 500, reply.headers);
				response.flushHeaders();
				reply.pipe(response);
			});

			forwarded.on("error", () => response.destroy());
			response.on("close", () => forwarded.destroy());
			request.pipe(forwarded);
		});

		dir = await mkdtemp(join(tmpdir(), "disco-proxy-"));
		const socket = join(dir, "docker.sock");
		await new Promise<void>((resolve) => proxy.listen(socket, resolve));
		await chmod(dir, 0o755);
		await chown(socket, 0, group);
		await chmod(socket, 0o660);
		registry = await start(agent);

		const program = ["dist/disco-registrator.js", "-internal", `consul://${agent.address}:8500`];
		const identity = ["--reuid", String(user), "--regid", String(user), "--groups", String(group), "--no-new-privs"];
		registrator = background("setpriv", [...identity, process.execPath, ...program], {
			env: { DOCKER_HOST: `unix://${socket}` },
		});
	});
	afterAll(async () => {
		await removeContainers();
		await registrator?.stop();
		await registry?.stop("SIGKILL");
		proxy?.closeAllConnections();
		proxy?.close();
		if (dir !== undefined) await rm(dir, { recursive: true });
	});

	it("registers, drains and removes services with the documented calls, without root", async () => {
		const address = agent.address;
		await run("rt-one", "--expose", "80", "--health-cmd", "true", "--health-interval", "500ms");
		await waitForServiceCount(address, 1);

		const status = await readFile(`/proc/${registrator.child.pid}/status`, "utf8");
		expect(status).toMatch(new RegExp(`^Uid:\\t${user}\\t${user}\\t`, "m"));
		const passing = async () =>
			(JSON.parse(await curl(`http://${address}:8500/v1/health/service/rt-api?passing`)) as unknown[]).length;
		await eventually("its HEALTHCHECK passes", async () => (await passing()) === 1);

		// The container ignores its stop signal, so it runs until the registrator has seen that signal.
		const stopped = outcome("docker", ["stop", "-t", "50", "rt-one"]);
		await eventually("it drains", () => registrator.output().includes("draining=true"));
		await succeed("docker", ["kill", "rt-one"]);
		await stopped;
		await waitForServiceCount(address, 0);

		expect(refused).toEqual([]);
		expect(asked.size).toBe(4);
	});
});
