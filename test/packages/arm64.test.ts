import { Resolver } from "node:dns/promises";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { startDockerApi } from "../support/docker-api.ts";
import { type Background, background, succeed, whileRunning } from "../support/programs.ts";

// Runs the programs and the Node of the arm64 package in QEMU's user mode. The archive contains the same files. The
// kernel is not configured to start arm64 programs (binfmt), so the test calls QEMU instead of the launchers.

/** Emulated programs are more than ten times slower. */
const timeoutMs = 180_000;

const { version } = JSON.parse(readFileSync("package.json", "utf8")) as { version: string };
const host = newHost();
const address = `${host}:8500`;

describe("the arm64 package", { timeout: 2 * timeoutMs }, () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-arm64-"));
	const library = join(dir, "package/usr/lib/disco");
	const client = createClient({ address });
	let agent: Background;

	/** QEMU's arguments for the package's Node. Debian's cross packages install the arm64 libraries in this directory. */
	const node = ["-L", "/usr/aarch64-linux-gnu", join(library, "node")];

	function start(program: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): Background {
		const words = [...node, join(library, `dist/${program}.js`), ...args];
		return background("qemu-aarch64", words, { cwd: dir, env: { CONSUL_HTTP_ADDR: address, ...env } });
	}

	async function startAgent(): Promise<void> {
		const args = ["-server", "-bootstrap", "-node=arm", "-data-dir=data", "-ui"];
		const words = ["qemu-aarch64", ...node, join(library, "dist/disco.js")];
		// Without a heap size, a server may execute Node again to choose one, which needs binfmt.
		agent = launchAgent(args, { words, host, cwd: dir, env: { NODE_OPTIONS: "--max-old-space-size=512" } });
		await whileRunning([agent], "a leader", async () => (await client.status.leader()) !== "", timeoutMs);
	}

	/** Starts a program that runs until the end of the test. */
	function startTool(...args: Parameters<typeof start>): Background {
		const tool = start(...args);
		onTestFinished(() => tool.stop("SIGKILL"));
		return tool;
	}

	const waitFor = (tool: Background, what: string, attempt: () => unknown) =>
		whileRunning([agent, tool], what, attempt, timeoutMs);

	const waitForFile = (tool: Background, file: string, text: string) =>
		waitFor(tool, `"${text}" in ${file}`, () => readFileSync(join(dir, file), "utf8") === text);

	async function call(path: string, body?: string): Promise<string> {
		const response = await fetch(`http://${address}${path}`, body === undefined ? {} : { method: "PUT", body });
		const text = await response.text();
		expect(response.status, text).toBe(200);
		return text;
	}

	const register = (service: object) => call("/v1/agent/service/register", JSON.stringify(service));

	beforeAll(async () => {
		const env = {
			DISCO_BUILT: "1",
			DISCO_PACKAGE_COMPRESSION: "none",
			NODE_EXTRA_CA_CERTS: process.env["DISCO_TEST_CA_CERTS"] ?? process.env["NODE_EXTRA_CA_CERTS"],
		};
		await succeed(process.execPath, ["scripts/package/package.mjs", "arm64"], { env, timeoutMs });

		const file = `packages/disco_${version}_arm64.deb`;
		await succeed("dpkg-deb", ["--extract", file, join(dir, "package")]);
		rmSync(file);

		await startAgent();
	}, 2 * timeoutMs);

	afterAll(async () => {
		client.close();
		await agent?.stop("SIGKILL");
		rmSync(dir, { recursive: true });
	});

	it("contains a Node for arm64", async () => {
		expect(await succeed("qemu-aarch64", [...node, "-p", "process.arch"], { timeoutMs })).toBe("arm64\n");
	});

	it("the agent checks a service, and serves it over DNS", async () => {
		const check = { HTTP: `http://${address}/v1/status/leader`, Interval: "2s" };
		await register({ Name: "checked", Address: "10.1.2.3", Port: 80, Check: check });

		// A new check is critical, so DNS returns the address only after the check has passed.
		const resolver = new Resolver();
		resolver.setServers([`${host}:8600`]);
		const addresses = await waitFor(agent, "the service in DNS", () => resolver.resolve4("checked.service.consul"));
		expect(addresses).toEqual(["10.1.2.3"]);

		await call("/v1/agent/service/deregister/checked", "");
	});

	it("the agent serves the web UI", async () => {
		expect(await call("/ui/")).toContain("<script");
	});

	it("disco-template follows a service with both kinds of templates, and runs a command", async () => {
		writeFileSync(join(dir, "go.ctmpl"), '{{ range service "web" }}{{ .Address }}:{{ .Port }}{{ end }}');
		writeFileSync(join(dir, "handlebars.hbs"), '{{#each (service "web")}}{{Address}}:{{Port}}{{/each}}');
		const kinds = { go: "go.ctmpl", handlebars: "handlebars.hbs" };
		const args = Object.entries(kinds).map(
			([kind, file]) => `-template=${file}:${kind}.out:cp ${kind}.out ${kind}.copy`,
		);
		const template = startTool("disco-template", args);

		for (const port of [5000, 5001]) {
			await register({ Name: "web", Address: "10.1.2.4", Port: port });
			for (const kind of Object.keys(kinds)) await waitForFile(template, `${kind}.copy`, `10.1.2.4:${port}`);
		}
	});

	it("disco-env passes a key to a program, and restarts it after a change", async () => {
		await call("/v1/kv/app/greeting", "hello");
		// The program exits with disco-env, so that it does not outlive the test.
		const script = 'printf %s "$greeting" >greeting.out; exec tail --pid=$PPID -f /dev/null';
		const env = startTool("disco-env", ["-prefix", "app", "sh", "-c", script]);
		await waitForFile(env, "greeting.out", "hello");

		await call("/v1/kv/app/greeting", "goodbye");
		await waitForFile(env, "greeting.out", "goodbye");
	});

	it("disco-registrator registers containers, and deregisters one that exits", async () => {
		const docker = await startDockerApi(join(dir, "docker.sock"));
		onTestFinished(() => docker.close());
		docker.start("first", 10_001);

		const args = ["-ip", "10.9.8.7", `consul://${address}`];
		const registrator = startTool("disco-registrator", args, { DOCKER_HOST: docker.address });
		const waitForPort = (port: number) =>
			waitFor(registrator, `only port ${port}`, async () => {
				const instances = JSON.parse(await call("/v1/catalog/service/api")) as unknown;
				expect(instances).toMatchObject([{ ServiceAddress: "10.9.8.7", ServicePort: port }]);
				return true;
			});
		await waitForPort(10_001);

		docker.start("second", 10_002);
		docker.die("first");
		await waitForPort(10_002);
	});

	it("the agent keeps a key after it is killed, and the command line reads it", async () => {
		await call("/v1/kv/kept", "yes");
		await agent.stop("SIGKILL");
		await startAgent();

		const command = startTool("disco", ["kv", "get", "kept"]);
		expect(await command.exited, command.output()).toMatchObject({ code: 0 });
		expect(command.output()).toBe("yes\n");
	});
});
