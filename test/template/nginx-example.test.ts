import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { createNginxWatch } from "../../template/report/nginx-watch.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { busyboxDirectory } from "../support/busybox.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { isolated } from "../support/isolated.ts";
import { background, eventually, outcome, succeed, whileRunning } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { prepareExampleSite } from "./example-site.ts";
import type { Site } from "./example-steps.ts";

// Tests the parts of examples/nginx that have no counterpart for HAProxy. both-lines.test.ts has the others.

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

const prepare = () => prepareExampleSite(agent, programPath("nginx"));
const reload = ({ path }: Site) => outcome(path("reload"), [], { cwd: path("") });

async function render(site: Site, template = "nginx.ctmpl"): Promise<string> {
	expect(await site.run("-once", "-template", `${template}:nginx.conf`)).toMatchObject({ exitCode: 0, stdout: "" });
	return site.read("nginx.conf");
}

async function serve(site: Site): Promise<void> {
	await render(site);
	expect(await reload(site)).toMatchObject({ exitCode: 0, stderr: "" });
}

function statusOf({ host }: Site, url: string, ...options: string[]): Promise<string> {
	const quiet = ["-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}"];
	return succeed("curl", [...quiet, "--connect-to", `::${host}:8080`, ...options, url]);
}

test.each([{}, { NGINX_DOMAIN: "example.com", NGINX_DEFAULT_SERVICE: "web", NGINX_PID: "/run/my proxy.pid" }])(
	"Handlebars and Go write the same configuration with the variables %j",
	async (variables) => {
		for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
		const site = prepare();
		for (const service of ["web", "bad name", "Consul"]) await site.addInstance(service, { service });
		for (const Warning of [0, 1, 2]) {
			const Service = { ID: `w${Warning}`, Service: "web", Port: 80 + Warning, Weights: { Passing: 3, Warning } };
			const Check = { CheckID: Service.ID, Name: "load", ServiceID: Service.ID, Status: "warning" } as const;
			await agent.client.catalog.register({ Node: site.host, Address: site.host, Service, Check });
		}

		const [handlebars, go] = [await render(site, "nginx.hbs"), await render(site)];
		expect(handlebars.replaceAll(/\n+/g, "\n")).toBe(go.replaceAll(/\n+/g, "\n"));
		for (const value of Object.values(variables)) expect(go).toContain(value);
	},
);

test("the variables add host names, and no name of a service is a keyword", async () => {
	vi.stubEnv("NGINX_DOMAIN", "Example.com");
	vi.stubEnv("NGINX_DEFAULT_SERVICE", "api");
	const site = prepare();
	for (const service of ["api", "default", "include", "Shop.API"]) await site.addInstance(service, { service });
	await serve(site);

	for (const host of ["api.example.com", "localhost", "192.0.2.7", "include.localhost", "shop.api.service.consul"])
		expect(await statusOf(site, `http://${host}/`), host).toBe("200");
	for (const host of ["other.localhost", "api.example-com", "example.com"])
		expect(await statusOf(site, `http://${host}/`), host).toBe("404");
});

const kindsOfRequests = [[], ["-d", "x"], ["-X", "PUT"], ["-X", "DELETE"], ["-H", "Accept: text/event-stream"]];
const addToServer = (site: Site, lines: string) =>
	site.edit("nginx.ctmpl", (text) => text.replace("\t\t# Add your locations", () => `${lines}\n#`));

test.each([
	["closes a path", "", "deny all;", ["403", "200"]],
	["opens a path", "deny all;", "allow all;", ["200", "403"]],
])("an access rule that %s applies to every kind of request", async (_name, inServer, inLocation, expected) => {
	const site = prepare();
	addToServer(site, `${inServer} location /path/ { ${inLocation} try_files /.none $forward; }`);
	await site.addInstance("a");
	await serve(site);

	for (const options of kindsOfRequests) {
		const statuses = ["/path/", "/"].map((path) => statusOf(site, `http://api.localhost${path}`, ...options));
		expect(await Promise.all(statuses), options.join(" ")).toEqual(expected);
	}
});

test("the commented password protects a service under each name and path, and no other service", async () => {
	const site = prepare();
	site.edit("nginx.ctmpl", (text) => text.replaceAll(/# (map "\$service|auth_basic)/g, "$1"));
	addToServer(site, "location /admin/ { set $service admin; try_files /.none $forward; }");
	for (const service of ["admin", "api"]) await site.addInstance(service, { service });
	await serve(site);

	for (const options of kindsOfRequests) {
		for (const url of ["admin.localhost", "ADMIN.service.consul", "api.localhost/admin/"])
			expect(await statusOf(site, `http://${url}`, ...options), url).toBe("401");
		expect(await statusOf(site, "http://api.localhost/", ...options)).toBe("200");
	}
});

test("rules can read the service, and a subrequest does not change it", async () => {
	const site = prepare();
	addToServer(
		site,
		`if ($service = admin) { return 403; }
		location = /login { return 204; }
		location /api/ { set $service api; auth_request /login; try_files /.none $forward; }`,
	);
	for (const service of ["admin", "api", "web"]) await site.addInstance(service, { service });
	await serve(site);

	expect(await statusOf(site, "http://admin.localhost/")).toBe("403");
	expect(await statusOf(site, "http://web.localhost/api/", "-w", "%header{x-instance}")).toBe("api");
});

test("a login service that a subrequest asks gets no other request, and allows each kind of request", async () => {
	const site = prepare();
	writeFileSync(site.path("users"), `ann:{SHA}${createHash("sha1").update("secret").digest("base64")}\n`);
	const port = await freePort(site.host);
	const login = background(programPath("oauth2-proxy"), [
		...[`--http-address=${site.host}:${port}`, `--htpasswd-file=${site.path("users")}`, "--upstream=static://418"],
		// This provider is never contacted, because the users come from the file.
		...["--provider=github", "--client-id=none", "--client-secret=none", "--email-domain=*"],
		`--cookie-secret=${"0".repeat(32)}`,
	]);
	onTestFinished(async () => void (await login.stop()));
	await whileRunning([login], "the login service", async () => (await fetch(`http://${site.host}:${port}/ping`)).ok);

	const locations = `
		location = /oauth2/auth { internal; set $service login; try_files /.none $forward; }
		location /api/ { set $service api; auth_request /oauth2/auth; try_files /.none $forward; }
		location /host/ { auth_request /oauth2/auth; try_files /.none $forward; }
		location /page/ { auth_request /oauth2/auth; error_page 401 = @page; try_files /.none $forward; }
		location @page { set $service page; try_files /.none $forward; }`;
	const ownServer = `server { listen ${site.host}:8080; server_name own.example.com; ${locations}
		{{ template "server-plumbing" }}
		set $requested_service web; }`;
	addToServer(site, locations);
	site.edit("nginx.ctmpl", (text) => text.replace("\t# Add your own servers", () => `${ownServer}\n#`));
	for (const service of ["api", "web", "page"]) await site.addInstance(service, { service });
	await site.addInstance("login", { service: "login", Port: port });
	await serve(site);

	const expected = [
		["/api/", "ann:secret", "200 api"],
		["/host/", "ann:secret", "200 web"],
		["/page/", "ann:secret", "200 web"],
		["/api/", "ann:wrong", "401"],
		["/page/", "ann:wrong", "200 page"],
	] as const;
	for (const host of ["web.localhost", "own.example.com"])
		for (const [path, user, response] of expected)
			for (const options of [...kindsOfRequests, ["-X", "PUT", "-d", "x"]]) {
				const words = [...options, "-u", user, "-m", "20", "-w", "%{http_code} %header{x-instance}"];
				const label = `${host}${path} ${words.join(" ")}`;
				expect((await statusOf(site, `http://${host}${path}`, ...words)).trim(), label).toBe(response);
			}
});

test("a GET that one instance refuses with 503 goes to another one, and a write does not", async () => {
	const site = prepare();
	const sick = createServer((_request, response) => response.writeHead(503).end());
	await once(sick.listen(0, site.host), "listening");
	onTestFinished(() => void sick.close());

	await site.addInstance("a");
	await site.addInstance("sick", { Port: (sick.address() as AddressInfo).port });
	site.edit("nginx.ctmpl", (text) => text.replace("worker_processes auto", "worker_processes 1"));
	await serve(site);

	const askTwice = async (method: string) => {
		const ask = () => statusOf(site, "http://api.localhost/", "-X", method);
		return [await ask(), await ask()].sort();
	};
	expect(await askTwice("GET")).toEqual(["200", "200"]);
	for (const method of ["POST", "PUT"]) expect(await askTwice(method), method).toEqual(["200", "503"]);
});

test("root's workers can store a body, although they cannot enter the directory", async () => {
	const site = prepare();
	await site.addInstance("a");
	await serve(site);

	writeFileSync(site.path("upload"), "x".repeat(2_000_000));
	const upload = ["-T", site.path("upload"), "-H", "Transfer-Encoding: chunked"];
	expect(await statusOf(site, "http://api.localhost/file", ...upload)).toBe("200");
});

test("the script reloads with BusyBox, and with a pid file that the template names", async () => {
	vi.stubEnv("NGINX_PID", "own name.pid");
	const site = prepare();
	const first = await site.addInstance("a");
	await serve(site);
	const master = site.read("own name.pid");

	await site.addInstance("b");
	await first.deregister();
	await render(site);
	const bin = busyboxDirectory(["nginx"]);
	await succeed(`${bin}/sh`, [site.path("reload")], { cwd: site.path(""), env: { PATH: bin } });

	expect([await site.ask(), await site.ask(), await site.ask()]).toEqual(["b", "b", "b"]);
	expect(site.read("own name.pid")).toBe(master);
});

test("an nginx whose directory only links to the rendered file is missed when it stops, or loses the link", async () => {
	const site = prepare();
	await render(site);
	const rendered = site.path("rendered/nginx.conf");
	mkdirSync(site.path("rendered"));
	renameSync(site.path("nginx.conf"), rendered);
	symlinkSync(rendered, site.path("nginx.conf"));
	expect(await reload(site)).toMatchObject({ exitCode: 0 });

	const watch = createNginxWatch([rendered]);
	watch.look();
	expect(watch.problem()).toBeUndefined();

	signalProcess(Number(site.read("nginx.pid")), "SIGTERM");
	expect(await eventually("the warning", watch.problem)).toContain(rendered);
	expect(await reload(site)).toMatchObject({ exitCode: 0 });
	expect(watch.problem()).toBeUndefined();

	await succeed("sed", ["-i", "", site.path("nginx.conf")]);
	expect(watch.problem()).toContain("no longer leads to");
});

test("the script finds its nginx after its own files were deleted", async () => {
	const site = prepare();
	await serve(site);
	const master = site.read("nginx.pid");
	for (const name of ["pid", "log", "local.conf", "conf.main", "conf.loaded"]) rmSync(site.path(`nginx.${name}`));

	expect(await reload(site)).toMatchObject({ exitCode: 0 });
	expect(site.read("nginx.pid")).toBe(master);
});

test("the script finds its nginx despite a stale pid file, and reloads at the same time all succeed", async () => {
	const site = prepare();
	await render(site);
	const results = await Promise.all([reload(site), reload(site), reload(site)]);
	expect(results.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0]);

	const master = site.read("nginx.pid");
	writeFileSync(site.path("nginx.pid"), `${process.pid}\n`);
	expect(await reload(site)).toMatchObject({ exitCode: 0 });
	expect(site.read("nginx.pid")).toBe(master);
});

test("the script signals neither another program nor another nginx with the saved process ID", async () => {
	const [other, site] = [prepare(), prepare()];
	await serve(other);
	const workers = other.processes();
	const sleeper = spawn("sleep", ["1000"]);
	onTestFinished(() => void sleeper.kill("SIGKILL"));

	for (const pid of [sleeper.pid, other.read("nginx.pid")]) {
		writeFileSync(site.path("nginx.pid"), `${pid}`);
		await serve(site);
		expect(await site.ask()).toBe(404);
		process.kill(Number(site.read("nginx.pid")));
		await eventually("the end of nginx", () => site.processes().length === 0);
	}
	expect([sleeper.signalCode, other.processes()]).toEqual([null, workers]);
});

test("disco-template is not ready from nginx's death until its next start", async () => {
	const site = prepare();
	const http = `${site.host}:8480`;
	const readiness = async () => (await fetch(`http://${http}/ready`)).status;
	const instance = await site.addInstance("api-1");
	site.start(["-template", "nginx.ctmpl:nginx.conf", "-exec", "reload", "-http", http]);
	await site.serves(["api-1"]);
	await expect.poll(readiness, { timeout: 30_000 }).toBe(200);

	for (const pid of site.processes()) signalProcess(pid, "SIGKILL");
	await expect.poll(readiness, { timeout: 30_000 }).toBe(503);
	expect((await site.run("status", "-http", http)).stdout).toContain("nginx.conf has stopped");

	// A start by hand counts, and so does the start that the next change causes.
	expect(await reload(site)).toMatchObject({ exitCode: 0 });
	expect(await readiness()).toBe(200);
	for (const pid of site.processes()) signalProcess(pid, "SIGKILL");
	await expect.poll(readiness, { timeout: 30_000 }).toBe(503);
	await instance.deregister();
	await expect.poll(readiness, { timeout: 30_000 }).toBe(200);

	rmSync(site.path("nginx.pid"));
	expect(await readiness()).toBe(200);
});

test("disco-template is ready if the pid file belongs to an nginx in another container", async () => {
	const site = prepare();
	const http = `${site.host}:8480`;
	writeFileSync(site.path("nginx.pid"), `${process.pid}\n`);

	site.start(["-template", "nginx.ctmpl:nginx.conf:true", "-http", http]);
	await expect.poll(async () => (await fetch(`http://${http}/ready`)).status, { timeout: 30_000 }).toBe(200);
});

test.each([
	["nonsense;", 'unknown directive "nonsense"'],
	["daemon off;", 'remove the "daemon" line'],
])("the script refuses a file with %s", async (line, cause) => {
	const site = prepare();
	writeFileSync(site.path("nginx.conf"), `${line}\n${await render(site)}`);
	expect(await reload(site)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(cause) });
	expect(site.processes()).toEqual([]);
});

test("the script moves a port to all addresses and back, and keeps serving if another program is in the way", async () => {
	const site = prepare();
	const script = `
		listen() { echo "events { } http { include nginx.local.conf; access_log off; server { listen $1; return 200; } }" >nginx.conf; ./reload 2>>errors; echo "$?"; }
		answers() { curl -s --noproxy '*' -m 2 -o /dev/null -w '%{http_code}\\n' "$1:8080"; }
		ip address add 192.0.2.1/32 dev lo
		for address in 127.0.0.1 0.0.0.0 127.0.0.1; do listen $address:8080; answers 192.0.2.1; done
		node -e 'net.createServer().listen(8080, "192.0.2.1", () => fs.writeFileSync("taken", ""))' &
		until [ -e taken ]; do sleep 0.1; done
		listen 0.0.0.0:8080; answers 127.0.0.1
		workers() { pgrep -P "$(cat nginx.pid)" -f 'worker process$'; }
		before=$(workers); listen "127.0.0.1:8080; listen 192.0.2.1:8080"; [ "$before" != "$(workers)" ] || echo undisturbed`;

	const [command = "", ...words] = isolated("sh", "-c", script).command;
	const { stdout } = await outcome(command, words, { cwd: site.path(""), timeoutMs: 100_000 });
	expect(stdout.trim().split("\n"), site.read("errors")).toEqual([
		"0",
		"000",
		"0",
		"200",
		"0",
		"000",
		"1",
		"200",
		"1",
		"undisturbed",
	]);
}, 120_000);
