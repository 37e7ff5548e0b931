import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";

// Tests the beginning of the README: one container runs everything, and every container with SERVICE_* variables can be
// reached by name.

const socket = (process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock").replace(/^unix:\/\//, "");
const start = () =>
	succeed("docker", [
		...["run", "-d", "--name", "all-in-one", "-p", "80:80", "-p", "127.0.0.1:8500:8500"],
		...["-v", `${socket}:/var/run/docker.sock`, "-v", "all-in-one:/data", "disco-all"],
	]);
const curl = (host: string) => outcome("curl", ["-sS", "--max-time", "5", "-H", `Host: ${host}`, "http://127.0.0.1/"]);

/** Returns the instance that serves a host name, or an empty string if none does. */
async function instance(host: string): Promise<string> {
	const { stdout } = await curl(host);
	return stdout.startsWith("{") ? (JSON.parse(stdout) as { instance: string }).instance : "";
}

describe("disco-all", () => {
	let api = "";
	beforeAll(async () => {
		await start();
		api = (
			await succeed("docker", ["run", "-d", "--name", "all-api", "-e", "SERVICE_5000_NAME=api", "disco-demo-api"])
		).trim();
	});
	afterAll(async () => {
		await outcome("docker", ["rm", "-f", "all-in-one", "all-api", "all-web", "all-shop", "all-routed", "all-own"]);
		await outcome("docker", ["network", "rm", "all_default"]);
		await outcome("docker", ["volume", "rm", "all-in-one"]);
	});

	it("serves a container that is started afterwards", async () => {
		await eventually(
			"api.localhost answers",
			async () => (await instance("api.localhost")) === api.slice(0, 12),
			120_000,
		);
		await succeed("docker", ["run", "-d", "--name", "all-web", "-e", "SERVICE_5000_NAME=web", "disco-demo-api"]);
		await eventually("web.localhost answers", async () => (await instance("web.localhost")) !== "", 120_000);
	});

	it("serves routes with the same HAProxy, and redirects to its public ports", async () => {
		const labels = ["-e", "SERVICE_ROUTE=http://plain.test", "-e", "SERVICE_ROUTE_REDIRECT_FROM=www.plain.test"];
		await succeed("docker", ["run", "-d", "--name", "all-routed", ...labels, "disco-demo-api"]);
		await eventually("the route answers", async () => (await instance("plain.test")) !== "");
		const redirect = ["-s", "-w", "%{redirect_url}", "-H", "Host: www.plain.test", "http://127.0.0.1/a"];
		expect(await succeed("curl", redirect)).toBe("http://plain.test/a");
		const processes = await succeed("docker", ["top", "all-in-one", "-eo", "pid,args"]);
		expect(processes.match(/disco-template\.js/g)).toHaveLength(1);
	});

	it("does not limit the arenas of HAProxy's allocator", async () => {
		const processes = await succeed("docker", ["top", "all-in-one", "-eo", "pid,args"]);
		const master = /^(\d+) .*haproxy .*-W/m.exec(processes)?.[1];

		expect(readFileSync(`/proc/${master}/environ`, "utf8")).not.toContain("MALLOC_ARENA_MAX");
	});

	it.each(["the built-in template", "a mounted template"])(
		"disco-haproxy obeys its variables with %s",
		async (which) => {
			const variables = [
				"CONSUL_HTTP_ADDR=disco:8500",
				"HAPROXY_PORT=8088",
				"HAPROXY_DOMAIN=example.com",
				"HAPROXY_TRUSTED_PROXIES=192.0.2.1 192.0.2.2",
			];
			const options = ["--name=all-own", "--link=all-in-one:disco", "--publish=127.0.0.1:8088:8088"];

			if (which.includes("mounted")) {
				const path = join(temporaryDir(), "haproxy.ctmpl");
				const template = await succeed("git", ["show", "a5270d74:examples/demo/haproxy/haproxy.ctmpl"]);
				// This is the step that the upgrade guide gives for such a template.
				writeFileSync(path, template.replaceAll("api_backend", "api"));
				options.push(`--volume=${path}:/etc/disco/haproxy.ctmpl:ro`);
			}

			const id = await succeed("docker", [
				"run",
				"-d",
				...options,
				...variables.map((each) => `--env=${each}`),
				"disco-haproxy",
			]);

			onTestFailed(async () => console.error((await outcome("docker", ["logs", "all-own"])).stderr));
			await eventually("api.example.com answers", () =>
				succeed("curl", ["-fsS", "-H", "Host: api.example.com", "http://127.0.0.1:8088/"]),
			);

			const file = await succeed("docker", ["exec", "all-own", "cat", "/run/disco/haproxy.cfg"]);
			expect(file).toMatch(/acl from_proxy src .*192\.0\.2\.2/);
			expect(file).toContain(which.includes("mounted") ? "frontend http" : "frontend web");

			await succeed("docker", ["stop", "all-own"]);
			await succeed("docker", ["rm", "all-own"]);
			await succeed("curl", [
				"-fsS",
				"-X",
				"PUT",
				`http://127.0.0.1:8500/v1/agent/service/deregister/haproxy-${id.slice(0, 12)}`,
			]);
		},
	);

	it("names the network of a container that HAProxy cannot reach, and the command that connects it", async () => {
		await succeed("docker", ["network", "create", "all_default"]);
		const shop = ["--name", "all-shop", "--network", "all_default", "-e", "SERVICE_5000_NAME=shop", "disco-demo-api"];
		await succeed("docker", ["run", "-d", ...shop]);
		const command = "docker network connect all_default all-in-one";
		const status = () => outcome("docker", ["exec", "all-in-one", "disco", "status"]);
		await eventually("disco status has the command", async () => (await status()).stdout.includes(command));
		expect((await outcome("docker", ["logs", "all-in-one"])).stderr).toContain(command);

		await succeed("sh", ["-c", command]);
		await eventually("shop.localhost answers", async () => (await instance("shop.localhost")) !== "");
		await eventually("the finding is gone", async () => {
			const { stdout } = await status();
			return stdout.includes("Healthy:") && !stdout.includes("network connect");
		});
	});

	it("does not open Node's debugger on SIGUSR1", async () => {
		await succeed("docker", ["kill", "--signal", "USR1", "all-in-one", "all-api"]);
		expect(await instance("api.localhost")).not.toBe("");
		for (const container of ["all-in-one", "all-api"]) {
			const netstat = ["run", "--rm", `--network=container:${container}`, "busybox:static", "netstat", "-ltn"];
			expect(await succeed("docker", netstat)).not.toContain(":9229");
		}
	});

	it("is healthy, and only the registrator runs as root", async () => {
		await eventually(
			"Docker calls it healthy",
			async () => {
				const health = await succeed("docker", ["inspect", "all-in-one", "--format", "{{.State.Health.Status}}"]);
				return health.trim() === "healthy";
			},
			120_000,
		);
		// Docker runs the HEALTHCHECK as root.
		await eventually("two processes of root besides the health check", async () => {
			const processes = await succeed("docker", ["top", "all-in-one", "-eo", "uid,pid,args"]);
			const asRoot = processes.split("\n").filter((line) => /^\s*0\s/.test(line) && !line.includes("health.sock"));
			expect(asRoot.map((line) => /(start|disco-registrator)\.js|start\.mjs/.test(line))).toEqual([true, true]);
			return true;
		});
	});

	it("has the programs of the threads", async () => {
		const files = await succeed("docker", ["exec", "all-in-one", "ls", "/opt/disco"]);
		const threads = ["disco.config-thread.mjs", "disco-registrator.compose-thread.mjs"];
		expect(files.split(/\s+/)).toEqual(expect.arrayContaining(threads));
	});

	it("ends cleanly, and a new container takes over the state", async () => {
		await succeed("docker", ["exec", "all-in-one", "disco", "kv", "put", "kept", "yes"]);
		await succeed("docker", ["stop", "-t", "60", "all-in-one"]);
		const code = await succeed("docker", ["inspect", "all-in-one", "--format", "{{.State.ExitCode}}"]);
		expect(code.trim()).toBe("0");

		await succeed("docker", ["rm", "all-in-one"]);
		await start();

		await eventually(
			"the key is there",
			async () => {
				const { stdout } = await outcome("curl", ["-s", "--max-time", "5", "http://127.0.0.1:8500/v1/kv/kept?raw"]);
				return stdout === "yes";
			},
			120_000,
		);

		await eventually("api answers again", async () => (await instance("api.localhost")) === api.slice(0, 12), 120_000);
	});
});
