import { once } from "node:events";
import { mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { createServer } from "node:net";
import { resolve } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { isolated } from "../support/isolated.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { prepareExampleSite } from "./example-site.ts";

// Tests examples/nginx-upstreams with an nginx that the user starts. test/docker/own-proxy-long.test.ts tests its
// units.

const example = resolve("examples/nginx-upstreams");
const container = { Meta: { disco_container: "m1:api" } };

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

/** Prepares an nginx with the user's own configuration, whose sites are on the ports 8080 and 8081. */
function prepare(program = "nginx", modules = "") {
	const site = prepareExampleSite(agent, programPath(program));
	const { host, path } = site;

	mkdirSync(path("conf.d"));
	mkdirSync(path("own"));
	const nginx = path("own/nginx");
	const script = `#!/bin/sh\nexec "${programPath(program)}" -p "${path("")}" -c nginx.conf -e stderr "$@"\n`;
	writeFileSync(nginx, script, { mode: 0o755 });
	const configure = (more = "") =>
		writeFileSync(
			path("nginx.conf"),
			`${modules}
			pid "${path("own.pid")}";
			user root;
			error_log stderr;
			events { }
			http {
				access_log off;
				${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path temp;`).join(" ")}
				include conf.d/*.conf;
				server { listen ${host}:8080; location / { proxy_pass http://api; } }
				server { listen ${host}:8081; return 204; }
			}
			${more}`,
		);
	configure();

	return {
		...site,
		configure,
		async render(source = `${example}/upstreams.ctmpl`, destination = "conf.d/upstreams.conf"): Promise<void> {
			expect(await site.run("-once", "-template", `${source}:${destination}`)).toMatchObject({ exitCode: 0 });
		},
		startNginx: () => succeed("sh", ["-c", '"$0" >own.log 2>&1 || ! cat own.log >&2', nginx], { cwd: path("") }),
		reload: (...words: string[]) =>
			outcome(`${example}/reload`, words, { env: { PATH: `${path("own")}:${process.env["PATH"]}` } }),

		async askPort(port: number): Promise<string | number | undefined> {
			const [response] = (await once(get({ host, port, agent: false }), "response")) as [IncomingMessage];
			return response.resume().headers["x-instance"]?.toString() ?? response.statusCode;
		},
	};
}

test("the user's site follows the instances and their weights, and nginx starts without any", async () => {
	const site = prepare();
	await site.render();
	expect(await site.reload()).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("not running") });
	expect(site.processes()).toEqual([]);
	await site.startNginx();
	expect([await site.ask(), await site.askPort(8081)]).toEqual([502, 204]);

	await site.addInstance("stable", { Weights: { Passing: 9, Warning: 1 } });
	await site.addInstance("canary");
	await site.render();
	expect(await site.reload()).toMatchObject({ exitCode: 0, stderr: "" });

	let canary = 0;
	for (let count = 0; count < 100; count++) if ((await site.ask()) === "canary") canary++;
	expect(canary).toBe(10);
});

test("forget marks the containers as down in http and in stream, and keeps the other servers", async () => {
	// Debian's nginx has stream only in a separate package.
	const module = resolve(realpathSync(programPath("nginx-newest")), "../../lib/nginx/modules/ngx_stream_module.so");
	const site = prepare("nginx-newest", `load_module "${module}";`);
	await site.addInstance("container", { ...container, Tags: ["v2"] });
	await site.addInstance("fixed");
	writeFileSync(site.path("stream.hbs"), 'upstream api { least_conn; {{nginxServers "v2.api"}} }');
	site.configure(`stream { include stream.conf; server { listen ${site.host}:8082; proxy_pass api; } }`);
	await Promise.all([site.render(), site.render("stream.hbs", "stream.conf")]);
	await site.startNginx();
	expect([await site.ask(), await site.ask(), await site.askPort(8082)]).toEqual(["container", "fixed", "container"]);

	expect(await site.reload("forget", site.path(""))).toMatchObject({ exitCode: 0, stderr: "" });
	expect([await site.ask(), await site.ask(), await site.askPort(8081)]).toEqual(["fixed", "fixed", 204]);
	await expect(site.askPort(8082)).rejects.toMatchObject({ code: "ECONNRESET" });
});

test("the script reloads its own nginx without the pid file, and no other", async () => {
	const [site, other] = [prepare(), prepare()];
	await Promise.all([site.render(), other.render()]);
	await Promise.all([site.startNginx(), other.startNginx()]);
	expect([await site.ask(), await other.ask()]).toEqual([502, 502]);
	rmSync(site.path("own.pid"));

	await site.addInstance("a");
	await Promise.all([site.render(), other.render()]);
	expect(await site.reload()).toMatchObject({ exitCode: 0, stdout: "" });
	expect([await site.ask(), await other.ask()]).toEqual(["a", 502]);
});

test("the script reloads an nginx with another main file and the usual pid file", async () => {
	const site = prepare();
	await site.render();
	writeFileSync(site.path("custom.conf"), site.read("nginx.conf"));
	const start = '"$0" -p "$PWD" -c custom.conf -e stderr >own.log 2>&1';
	await succeed("sh", ["-c", start, programPath("nginx")], { cwd: site.path("") });
	expect(await site.ask()).toBe(502);

	await site.addInstance("a");
	await site.render();
	expect(await site.reload()).toMatchObject({ exitCode: 0, stdout: "" });
	expect(await site.ask()).toBe("a");
});

test("during an upgrade of nginx, the script fails until the previous master has no workers", async () => {
	const site = prepare();
	await site.render();
	await site.startNginx();
	await site.ask();
	const previous = Number(site.read("own.pid"));
	process.kill(previous, "SIGUSR2");
	await eventually("two masters with a worker each", () => site.processes().length === 4);
	expect(await site.reload()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("more than once") });

	process.kill(previous, "SIGWINCH");
	await eventually("the end of the previous worker", () => site.processes().length === 3);
	await site.addInstance("a");
	await site.render();
	expect(await site.reload()).toMatchObject({ exitCode: 0 });
	expect(await site.ask()).toBe("a");
});

test("forget follows a link to the generated file, and accepts that a file does not exist yet", async () => {
	const site = prepare();
	await site.addInstance("container", container);
	await site.render(undefined, "generated");
	const link = site.path("conf.d/upstreams.conf");
	symlinkSync(site.path("generated"), link);

	expect(await site.reload("forget", site.path("missing"), link)).toMatchObject({ exitCode: 0, stderr: "" });
	expect(site.read("generated")).toContain(" down;");
});

test("a request that is connecting to a stopped container does not reach the next one with its address", async () => {
	const site = prepare();
	await site.addInstance("stopped", { ...container, Address: "192.0.2.2", Port: 5000 });
	await site.render();
	// The short timeout ends the attempt on a kernel that cannot.
	writeFileSync(site.path("conf.d/next.conf"), "proxy_connect_timeout 5s; server { listen 5000; return 200; }");

	const script = `
		PATH=$PWD/own:$PATH
		ip link add near up type veth peer name far; ip link set far up
		ip address add 192.0.2.1/24 dev near
		ip neighbour add 192.0.2.2 lladdr 02:00:00:00:00:02 dev near
		nginx >own.log 2>&1
		curl -s --noproxy '*' -m 30 -o /dev/null -w '%{http_code}' ${site.host}:8080 &
		until ss -Htn state syn-sent | grep -q 192.0.2.2; do sleep 0.05; done
		"${example}/reload" forget conf.d
		ip address add 192.0.2.2/32 dev lo
		wait`;
	const [command = "", ...words] = isolated("sh", "-ec", script).command;
	expect(await succeed(command, words, { cwd: site.path("") })).toMatch(/^50[24]$/);
});

test("the script fails if nginx refuses the configuration, also if only a port is in use", async () => {
	const site = prepare();
	await site.addInstance("a");
	await site.render();
	await site.startNginx();

	site.configure("nonsense;");
	expect(await site.reload()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('directive "nonsense"') });

	const taken = createServer();
	await once(taken.listen(8083, site.host), "listening");
	onTestFinished(() => void taken.close());
	site.configure();
	writeFileSync(site.path("conf.d/new.conf"), `server { listen ${site.host}:8083; }`);
	expect(await site.reload()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("port is in use") });
	expect(await site.ask()).toBe("a");
});

test("the manual shows the example's template", () => {
	const line = readFileSync(`${example}/upstreams.ctmpl`, "utf8").trim().split("\n").at(-1);
	expect(readFileSync("docs/topics/templates.md", "utf8")).toContain(`\`\`\`text\n${line}\n\`\`\``);
});
