import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { findPageCommand } from "../documents/pages.ts";
import { newHost } from "../support/addresses.ts";
import { type Background, background, eventually, outcome, succeed } from "../support/programs.ts";
import { answeringExactly, composeEnvironment, curl } from "./compose-project.ts";

// Runs the commands in the README and docs/start/try.md verbatim in a `git archive` of the commit, with a real engine,
// HAProxy and Flask. The programs come from the image that these commands build, so uncommitted changes are not tested
// here.

const dir = mkdtempSync(join(tmpdir(), "disco-front-page-"));
const clone = join(dir, "clone");
const images = ["disco", "disco-registrator", "disco-haproxy", "disco-demo-api", "disco-demo", "disco-all"];
const socket = composeEnvironment["DOCKER_SOCK"] ?? "";
const env = {
	...composeEnvironment,
	DEMO_ONCE: "",
	PATH: [join(dir, "bin"), process.env["PATH"]].join(delimiter),
};

const docker = (...words: string[]) => succeed("docker", words);
const shell = (line: string) => succeed("sh", ["-c", line], { cwd: clone, env, timeoutMs: 280_000 });

/** Returns the guide's command that begins with these words, adapted to use the test engine's socket. */
const guideLine = (beginning: string) =>
	findPageCommand(join(clone, "docs/start/try.md"), beginning).replace("-v /var/run/docker.sock:", `-v ${socket}:`);

/** Runs a command in the background until the test ends. */
function keepRunning(line: string, more: Readonly<Record<string, string>> = {}, cwd = clone): Background {
	const program = background("sh", ["-c", `exec ${line}`], { cwd, env: { ...env, ...more } });
	onTestFinished(() => program.stop());
	return program;
}

/** Waits until exactly these containers respond at a URL. */
const waitUntilServedBy = (url: string, containers: readonly string[], ...options: string[]) =>
	eventually(`${containers.length} containers answer at ${url}`, async () => {
		const responses = await curl("-f", ...options, url, url, url, url);
		const seen = new Set([...responses.matchAll(/"instance":"(\w+)"/g)].map(([, instance]) => instance));
		expect(seen).toEqual(new Set(containers.map((id) => id.slice(0, 12))));
		return true;
	});

beforeAll(async () => {
	mkdirSync(clone);
	// Use the same file modes as a checkout, because Docker's cache compares them.
	await succeed("sh", ["-c", 'git -c tar.umask=022 archive HEAD | tar -x -C "$0"', clone]);
	// A new user has none of our images. Retagging them keeps their layers in the cache.
	for (const image of images) await docker("tag", image, `kept/${image}`);
	await docker("rmi", ...images);
});

afterAll(async () => {
	for (const image of images) await docker("tag", `kept/${image}`, image);
	await docker("rmi", ...images.map((image) => `kept/${image}`));
	rmSync(dir, { recursive: true, force: true });
});

it("docker compose up demo", async () => {
	onTestFinished(async () => void (await shell("docker compose down -v -t 1")));
	const demo = keepRunning(guideLine("docker compose up demo"));
	await eventually("the tour", () => demo.output().includes("Following api") || demo.child.exitCode !== null, 280_000);
	expect(demo.output()).toContain("Following api");
	expect(demo.output()).not.toMatch(/Pulling/);
	await answeringExactly(2);
	expect(await curl("-f", "http://127.0.0.1:8500/ui/")).toContain("<html");

	await shell("docker compose up -d --no-recreate --scale api=3 api");
	await answeringExactly(3);
	await eventually("the demo reports it", () => demo.output().includes("+ registrator:disco-api-3:5000"));
});

describe("one container for everything", () => {
	const containers: string[] = [];
	const run = async (line: string) => {
		const id = (await shell(line)).trim();
		containers.push(id);
		return id;
	};
	const startApi = () => run(guideLine("docker run -d --restart unless-stopped -e SERVICE_5000_NAME=api"));
	const apis: string[] = [];

	beforeAll(async () => {
		await shell(guideLine("docker build -t disco-all ."));
		await shell(guideLine("docker build -t disco-demo-api"));
		await run(guideLine("docker run -d --name disco --restart"));
		await docker("cp", "disco:/opt/disco", join(dir, "dist"));
		await shell(
			'mkdir ../bin && for name in disco disco-template disco-env; do ln -s "../dist/$name.js" "../bin/$name"; done',
		);
	});
	afterAll(async () => {
		await outcome("docker", ["rm", "-f", ...containers]);
		await outcome("docker", ["volume", "rm", "disco"]);
	});

	it("docker run -e SERVICE_5000_NAME=api", async () => {
		apis.push(await startApi());
		await waitUntilServedBy("http://api.localhost", apis);
		expect(await shell(guideLine("curl http://api.localhost"))).toContain('"service":"api"');
		apis.push(await startApi());
		await waitUntilServedBy("http://api.localhost", apis);
		expect(await curl("-f", "http://127.0.0.1:8500/ui/")).toContain("<html");
		const format = "{{.HostConfig.RestartPolicy.Name}} {{range .Mounts}}{{.Name}}{{end}}";
		expect(await docker("inspect", "--format", format, "disco")).toBe("unless-stopped disco\n");
	});

	it("a request from another machine reaches named containers, and neither the API nor other containers", async () => {
		await run("docker run -d --expose 5984 busybox:static httpd -f -p 5984");
		// Once the registrator serves this later container, it must also have seen the unnamed one.
		const web = await run("docker run -d -e SERVICE_5000_NAME=web disco-demo-api");
		await waitUntilServedBy("http://web.localhost", [web]);
		const services = JSON.parse(await curl("http://127.0.0.1:8500/v1/catalog/services")) as object;
		expect(Object.keys(services).sort()).toEqual(["api", "consul", "haproxy", "web"]);

		const outside = `disco-outside-${process.pid}`;
		await succeed("ip", ["netns", "add", outside]);
		onTestFinished(async () => void (await succeed("ip", ["netns", "delete", outside])));
		await shell(`set -e
			ip link add outside type veth peer name eth0 netns ${outside}
			ip addr add 10.78.0.1/24 dev outside; ip link set outside up
			ip -n ${outside} addr add 10.78.0.2/24 dev eth0; ip -n ${outside} link set eth0 up`);
		const fromOutside = async (host: string, port: number) => {
			const request = ["-s", "-m", "5", "-o", "/dev/null", "-w", "%{http_code}", "-X", "PUT", "-H", `Host: ${host}`];
			const url = `http://10.78.0.1:${port}/v1/kv/outside`;
			return (await outcome("nsenter", [`--net=/var/run/netns/${outside}`, "curl", ...request, url])).stdout;
		};
		expect(await fromOutside("api.localhost", 80)).toBe("200");
		for (const name of ["disco-all-8500", "disco-all", "disco", "consul", "haproxy", "busybox"]) {
			for (const domain of ["example.com", "localhost", "haproxy.service.consul"]) {
				expect(await fromOutside(`${name}.${domain}`, 80), `${name}.${domain}`).toBe("404");
			}
		}
		expect(await fromOutside("api.example.com", 80)).toBe("404");
		expect(await fromOutside("localhost", 8500)).toBe("000");
		expect(await curl("-w", "%{http_code}", "http://127.0.0.1:8500/v1/kv/outside")).toBe("404");
	});

	it("a second container of any service needs no reload", async () => {
		const first = await run("docker run -d -e SERVICE_5000_NAME=shop disco-demo-api");
		await waitUntilServedBy("http://shop.localhost", [first]);
		// The balancer registers the name after it has logged the reload.
		await eventually("the tag of the new service", async () =>
			(await curl("http://127.0.0.1:8500/v1/catalog/service/haproxy")).includes('"shop"'),
		);

		const reloads = async () => (await outcome("docker", ["logs", "disco"])).stderr.match(/reloaded HAProxy/g) ?? [];
		expect(await reloads()).not.toEqual([]);
		const before = await reloads();
		const second = await run("docker run -d -e SERVICE_5000_NAME=shop disco-demo-api");
		await waitUntilServedBy("http://shop.localhost", [first, second]);
		await docker("rm", "-f", first);
		await waitUntilServedBy("http://shop.localhost", [second]);

		expect(await reloads()).toEqual(before);
	});

	it("disco-template -template haproxy.ctmpl:haproxy.cfg -exec reload", async () => {
		const here = join(clone, "examples/haproxy");
		const bind = `${newHost()}:8080`;
		symlinkSync(join(here, "reload"), join(dir, "bin/reload"));
		onTestFinished(() => void process.kill(Number(readFileSync(join(here, "haproxy.pid"), "utf8"))));
		const line = "disco-template -template haproxy.ctmpl:haproxy.cfg -exec reload";
		expect(readFileSync(join(clone, "README.md"), "utf8")).toContain(line);
		keepRunning(line, { HAPROXY_BIND: bind }, here);
		const served = () => waitUntilServedBy(`http://${bind}/`, apis, "-H", "Host: api.localhost");
		await served();
		apis.push(await startApi());
		await served();
		await docker("rm", "-f", apis.shift() ?? "");
		await served();
	});

	it("disco-env -prefix service/api/prod flask run", async () => {
		const greets = (greeting: string) =>
			eventually(`Flask says ${greeting}`, async () =>
				(await curl("http://127.0.0.1:5000/api/hello")).includes(greeting),
			);
		await shell("disco kv put service/api/prod/GREETING Hello");
		const line = "disco-env -prefix service/api/prod flask run";
		expect(readFileSync(join(clone, "README.md"), "utf8")).toContain(line);
		keepRunning(line, {}, join(clone, "examples/flask"));
		await greets("Hello");
		await shell("disco kv put service/api/prod/GREETING Welcome");
		await greets("Welcome");
	});
});
