import { readdirSync, readFileSync } from "node:fs";
import { createServer, get, type Server } from "node:http";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { newHost } from "../support/addresses.ts";
import { childrenOf } from "../support/balancer.ts";
import { consulProgram, type DevAgent, startDevAgent } from "../support/dev-agents.ts";
import { type Background, eventually } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/** Tests the ready-made templates with their own tests, which need no server, and two of them with real servers. */
const { path, file, content, run, daemon } = useDir();

describe("the examples' own tests pass without a server", () => {
	const specs = readdirSync("examples", { recursive: true, encoding: "utf8" })
		.filter((name) => name.endsWith(".test.yaml"))
		.map((name) => join("examples", name))
		.sort();
	test("there are eleven", () => expect(specs).toHaveLength(11));
	for (const spec of specs) {
		test(spec, async () => {
			const { exitCode, stdout } = await run("test", spec);
			expect(exitCode, stdout).toBe(0);
		});
	}
});

const host = newHost();

/** A zombie also counts as exited. */
function hasEnded(pid: number): boolean {
	try {
		return /^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
	} catch {
		return true;
	}
}

describe("in front of real servers", () => {
	let agent: DevAgent;
	let renderer: Background | undefined;
	const servers: Server[] = [];
	beforeAll(async () => {
		agent = await startDevAgent([consulProgram() ?? "consul"], newHost());
		for (const name of ["one", "two"]) {
			const server = createServer((_request, response) => response.end(name));
			await new Promise<void>((resolve) => server.listen(name === "one" ? 9_001 : 9_002, host, resolve));
			servers.push(server);
		}
	});
	afterAll(async () => {
		for (const server of servers) server.close();
		await agent.stop();
	});
	afterEach(async () => {
		// Stop disco-template first, because it can start another load balancer.
		await renderer?.stop("SIGKILL");
		const pid = Number(content("pid"));
		if (pid > 0) process.kill(pid, "SIGTERM");
		await agent.client.catalog.deregister({ Node: "shops" });
	});

	const register = (address: string, port: number, id = "shop") =>
		agent.client.catalog.register({
			Node: "shops",
			Address: host,
			Service: { ID: id, Service: "shop", Address: address, Port: port },
		});
	const askAt = (front: string) =>
		new Promise<string>((resolve, reject) => {
			const request = get(
				{ host: front, port: 8_080, agent: false, headers: { host: "shop.localhost" } },
				(response) => {
					let text = "";
					response.on("data", (chunk: Buffer) => {
						text += chunk.toString();
					});
					response.on("end", () => resolve(text));
				},
			);
			request.on("error", reject);
		});

	const commands = {
		nginx: {
			template: "examples/nginx/nginx.ctmpl",
			check: "nginx -t -q -c {{.Src}}",
			command: "if [ -s PID ]; then kill -HUP $(cat PID); else nginx -c OUT; fi >/dev/null 2>&1",
		},
		haproxy: {
			template: "examples/haproxy/plain.ctmpl",
			check: "haproxy -c -q -f {{.Src}}",
			command:
				"if [ -s PID ]; then haproxy -D -f OUT -p PID -sf $(cat PID); else haproxy -D -f OUT -p PID; fi >/dev/null 2>&1",
		},
	} as const;

	for (const name of Object.keys(commands) as readonly (keyof typeof commands)[]) {
		test(`${name} is checked, reloaded and never given a bad address`, () => inFront(name));
	}

	async function inFront(name: keyof typeof commands): Promise<void> {
		const { template, check, command } = commands[name];
		// The previous test's load balancer may still hold its address.
		const front = newHost();
		const site = `${front}:8080`;
		const ask = () => askAt(front);
		await register(host, 9_001);
		file(
			"c.hcl",
			`template {
				source = "${template}" destination = "${path("out")}" check = "${check}"
				command = "${command.replaceAll("PID", path("pid")).replaceAll("OUT", path("out"))}"
				verify = "curl -s -o /dev/null --retry 5 --retry-connrefused --retry-delay 1 http://${site}/"
			}`,
		);
		vi.stubEnv("NGINX_PID", path("pid"));
		vi.stubEnv("NGINX_LISTEN", site);
		vi.stubEnv("HAPROXY_BIND", site);
		vi.stubEnv("HAPROXY_SOCKET_DIR", path(""));

		const started = daemon("-consul-addr", agent.address, "-config", path("c.hcl"));
		renderer = started;
		await eventually("the first backend", async () => (await ask()) === "one");

		const pid = await eventually("the pid file", () => Number(content("pid")) || undefined);
		const old = name === "nginx" ? childrenOf(pid) : [pid];
		await register(host, 9_002);
		await eventually("the second backend", async () => (await ask()) === "two");

		// The old processes accept connections for a moment after a reload.
		await eventually("the end of the old processes", () => old.every(hasEnded));
		const good = content("out");
		await register("no such; address", 9_003, "odd");
		await eventually("the warning", () => started.output().includes('instance "odd" of service "shop"'));
		expect(content("out")).toBe(good);
		expect(await ask()).toBe("two");

		await register(host, 9_001);
		await eventually("the first backend again", async () => (await ask()) === "one");
	}
});
