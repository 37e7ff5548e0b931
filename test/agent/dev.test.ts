import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { childrenOf } from "../support/balancer.ts";
import { eventually } from "../support/programs.ts";
import { start, type TestProgram, temporaryDir } from "./support.ts";

const host = newHost();

interface DevStatus {
	readonly Instances: readonly { readonly ID: string; readonly PID: number; readonly Port: number }[];
	readonly Proxy: {
		readonly Installed: boolean;
		readonly Running: boolean;
		readonly Config: string;
		readonly Problem: string;
		readonly WhyNoRoutes: string;
	};
	readonly Events: readonly { readonly Text: string }[];
}

const running = new Set<TestProgram>();
afterEach(() => {
	for (const program of running) program.child.kill("SIGKILL");
	running.clear();
});

function dev(dir: string, args: readonly string[] = []): TestProgram {
	const program = start(["dev", `-bind=${host}`, ...args], { cwd: dir });
	running.add(program);
	return program;
}

async function status(): Promise<DevStatus> {
	const response = await fetch(`http://${host}:8500/v1/disco/dev`);
	return (await response.json()) as DevStatus;
}

/** Returns HAProxy's response for a host name, or the error message. */
function ask(hostName: string, path = "/"): Promise<string> {
	return new Promise((resolve) => {
		const request = get({ host, port: 8080, path, headers: { Host: hostName }, agent: false }, (response) => {
			let text = "";
			response.on("data", (chunk: Buffer) => {
				text += chunk.toString();
			});
			response.on("end", () => resolve(text.trim()));
		});
		request.on("error", (error) => resolve(error.message));
	});
}

const register = (Name: string, Port?: number, Meta?: object) =>
	fetch(`http://${host}:8500/v1/agent/service/register`, { method: "PUT", body: JSON.stringify({ Name, Port, Meta }) });

async function addresses(name: string): Promise<readonly number[]> {
	const resolver = new Resolver({ timeout: 2_000, tries: 1 });
	resolver.setServers([`${host}:8600`]);
	const records = await resolver.resolveSrv(name).catch(() => []);
	return records.map(({ port }) => port);
}

/**
 * Returns the IDs of all processes that `disco dev` started, which have the directory or the address in their command
 * line or environment.
 */
function findProcesses(dir: string): readonly string[] {
	return readdirSync("/proc")
		.filter((pid) => /^\d+$/.test(pid) && Number(pid) !== process.pid)
		.filter((pid) => {
			const text = ["cmdline", "environ"].map((name) => readOr(`/proc/${pid}/${name}`)).join("\0");
			return text.includes(dir) || text.includes(`HOST=${host}\0`) || text.includes(`HAPROXY_BIND=${host}`);
		});
}

function readOr(path: string): string {
	try {
		return readFileSync(path, "utf8");
	} catch {
		return "";
	}
}

async function expectNothingLeft(dir: string): Promise<void> {
	await eventually("no process is left", () => findProcesses(dir).length === 0);
	expect(existsSync(join(dir, ".disco"))).toBe(false);
	for (const port of [8500, 8600, 8080]) {
		const server = createServer().listen(port, host);
		await once(server, "listening");
		server.close();
	}
}

describe("disco dev", () => {
	it("serves requests, follows a killed instance, and leaves nothing behind", async () => {
		const dir = temporaryDir();
		const program = dev(dir);
		await eventually("both instances are served", async () => (await addresses("api.service.consul")).length === 2);
		const { Instances, Proxy: proxy } = await eventually("HAProxy runs", async () => {
			const now = await status();
			return now.Proxy.Running && now.Proxy.Config.includes("api-2") && now;
		});
		expect(proxy.Problem).toBe("");
		await eventually("HAProxy answers from both", async () => {
			const said = new Set([await ask("api.localhost"), await ask("api.localhost")]);
			return said.has("Hello from api-1") && said.has("Hello from api-2");
		});
		expect(await ask("nobody.localhost")).toContain("No service for host");
		await eventually("the proxy is found by the service's name", async () => {
			return (await addresses("api.haproxy.service.consul")).join() === "8080";
		});

		const [first] = Instances;
		process.kill(first?.PID ?? 0, "SIGKILL");
		await eventually(
			"the killed instance leaves DNS",
			async () => (await addresses("api.service.consul")).length === 1,
		);
		await eventually(
			"the killed instance leaves the file",
			async () => !(await status()).Proxy.Config.includes("api-1"),
		);
		expect(await ask("api.localhost")).toBe("Hello from api-2");
		await eventually("it comes back", async () => (await status()).Proxy.Config.includes("api-1"));
		await eventually("it is served again", async () => {
			return [await ask("api.localhost"), await ask("api.localhost")].includes("Hello from api-1");
		});
		await register("web", Instances[1]?.Port);
		await eventually("a new service is served", async () => (await ask("web.localhost")) === "Hello from api-2");
		await eventually("the reload has ended", () => program.output().includes("HAProxy reloaded"));
		// During a reload, the master re-executes itself with different arguments before -W.
		const isMaster = (pid: string) =>
			readOr(`/proc/${pid}/cmdline`).startsWith("haproxy\0-W") &&
			childrenOf(program.child.pid).flatMap(childrenOf).includes(Number(pid));
		process.kill(Number(await eventually("HAProxy's master", () => findProcesses(dir).find(isMaster))), "SIGKILL");
		await eventually("HAProxy ended", async () => program.output().includes("restarting in 0.5 s"));
		await eventually("HAProxy is started again", async () => (await ask("api.localhost")).startsWith("Hello from"));
		expect((await status()).Proxy).toMatchObject({ Running: true, Problem: "" });

		for (const line of [
			"api-1 is up",
			"api-1 is down",
			"api-1 exited (signal SIGKILL)",
			"rendered",
			"HAProxy reloaded",
		]) {
			expect(program.output()).toContain(line);
		}

		program.child.kill("SIGINT");
		expect(await program.ended).toBe(0);
		await expectNothingLeft(dir);
	});

	it("runs the template of -template, and keeps the previous file while HAProxy rejects the new one", async () => {
		const dir = temporaryDir();
		const text = readFileSync("examples/haproxy/haproxy.ctmpl", "utf8");
		writeFileSync(join(dir, "own.ctmpl"), `${text}{{ keyOrDefault "extra" "# my own" }}\n`);

		const program = dev(dir, ["-template=own.ctmpl"]);
		await eventually("it is ready", () => program.output().includes("disco is ready"));
		expect((await status()).Proxy.Config).toContain("# my own");

		await fetch(`http://${host}:8500/v1/kv/extra`, { method: "PUT", body: "nonsense" });
		await eventually("the problem", async () => (await status()).Proxy.Problem.includes("nonsense"));
		expect(await ask("api.localhost")).toMatch(/^Hello from/);

		await fetch(`http://${host}:8500/v1/kv/extra`, { method: "DELETE" });
		await register("web", (await status()).Instances[0]?.Port);
		await eventually("a new service is served", async () => (await ask("web.localhost")) === "Hello from api-1");
		await eventually("no problem", async () => (await status()).Proxy.Problem === "");
		program.child.kill("SIGTERM");
		expect(await program.ended).toBe(0);

		await expectNothingLeft(dir);
	});

	it("leaves nothing behind when it is killed", async () => {
		const dir = temporaryDir();
		const program = dev(dir, ["-folder=made/for-it"]);
		await eventually("HAProxy runs", async () => (await status()).Proxy.Running);
		program.child.kill("SIGKILL");
		await program.ended;
		await expectNothingLeft(dir);
		await eventually("the folders are removed, too", () => readdirSync(dir).length === 0);
	});

	it("finds HAProxy outside of the PATH, and serves names and routes as soon as it is ready", async () => {
		// The balancer would refuse to start with these settings, so this shows that it does not inherit them.
		const inherited = ["DISCO_ACME_EMAIL=invalid", "DISCO_TCP_PORTS=8080", "DISCO_HTTPS_PORT=8080"];
		const inside = ["env", "PATH=/nonexistent", ...inherited];
		const program = start(["dev", `-bind=${host}`], { cwd: temporaryDir(), inside });
		running.add(program);
		const url = await eventually("the URL", () => /HAProxy +(http:\S+)/.exec(program.output())?.[1]);
		expect(await (await fetch(url)).text()).toMatch(/^Hello from api-/);
		expect(await ask("api.example.com")).toContain("No service for host");

		const routes = start(["routes", `-http-addr=${host}:8500`]);
		expect(await routes.ended, routes.output()).toBe(0);
		expect(routes.output()).toMatch(/http:\/\/localhost\/demo +api +2\/2/);
		expect(await ask("localhost", "/demo")).toMatch(/^Hello from api-/);

		// The rules for routes would reject these paths.
		for (const name of ["localhost", "api.localhost", "api.haproxy.service.consul"])
			expect(await ask(name, "/a/../100%"), name).toMatch(/^Hello from api-/);

		const port = (await status()).Instances[1]?.Port;
		await register("shop", port, { route: "http://shop.test" });
		await register("admin", port, { route: "http://localhost/admin", route_allow: "192.0.2.1" });
		await eventually("a new route is served", async () => (await ask("shop.test")) === "Hello from api-2");
		await eventually("a route is protected", async () => (await ask("localhost", "/admin")).includes("403"));
		expect(await ask("admin.localhost")).toContain("No service for host");
		expect(program.output()).not.toContain("left out");

		program.child.kill("SIGTERM");
		expect(await program.ended).toBe(0);
	});

	it("gives the sample's route up together with its last instance", async () => {
		const program = dev(temporaryDir());
		await eventually("the welcome", () => program.output().includes("disco is ready"));
		const port = (await status()).Instances[1]?.Port;
		const deregister = (id: string) =>
			fetch(`http://${host}:8500/v1/agent/service/deregister/${id}`, { method: "PUT" });
		const listRoutes = async () => {
			const routes = start(["routes", `-http-addr=${host}:8500`]);
			await routes.ended;
			return routes.output();
		};

		await deregister("api-2");
		await expect.poll(listRoutes, { timeout: 30_000 }).toMatch(/localhost\/demo +api +1\/1/);

		await register("api", port);
		await deregister("api-1");
		await expect.poll(listRoutes, { timeout: 30_000 }).not.toContain("localhost/demo");
		await expect.poll(() => ask("localhost", "/demo"), { timeout: 30_000 }).toBe("Hello from api-2");

		program.child.kill("SIGTERM");
		expect(await program.ended).toBe(0);
	});

	it("shows the file when HAProxy is not installed", async () => {
		const dir = temporaryDir();
		const program = dev(dir, ["-haproxy=/nonexistent/haproxy"]);

		const { Proxy: proxy } = await eventually("the file is rendered", async () => {
			const now = await status();
			return now.Proxy.Config.includes("api-2") && now;
		});
		expect(proxy).toMatchObject({
			Installed: false,
			Running: false,
			Problem: expect.stringContaining("not installed"),
			WhyNoRoutes: expect.stringContaining("apt install haproxy"),
		});
		expect(program.output()).toContain("/nonexistent/haproxy is not installed");

		program.child.kill("SIGTERM");
		expect(await program.ended).toBe(0);
		await expectNothingLeft(dir);
	});

	it.each([
		["HTTP", 8500, "-http-port"],
		["DNS", 8600, "-dns-port"],
		["HAProxy", 8080, "-proxy-port"],
	])("reports in one line that the port of %s is in use, and starts nothing", async (_, port, option) => {
		const busy = createServer().listen(port, host);
		await once(busy, "listening");
		const dir = temporaryDir();
		const program = dev(dir);
		expect(await program.ended).toBe(1);
		busy.close();
		await once(busy, "close");
		const lines = program.output().trim().split("\n");
		expect(lines).toHaveLength(1);
		expect(lines[0]).toContain(`${host}:${port}`);
		expect(lines[0]).toContain(option);
		await expectNothingLeft(dir);
	});
});
