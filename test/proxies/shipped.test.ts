import { readFileSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { basename } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newDir, startBalancer } from "../routes/support.ts";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies, routeNginxes } from "../support/balancer.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { printExcused } from "../support/excuses.ts";
import { eventually, succeed } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";
import { startInstances } from "./instances.ts";
import { prepareProxy } from "./running-file.ts";
import { findShippedFiles, usualAddress } from "./shipped-files.ts";

// Takes every proxy that we ship or advise through the same visitors. A new example joins by itself. It must listen at
// 127.0.0.1:8080 or $HOST:8080, and serve `api`, `web` or `shop` for the host api.localhost.

const writes = ["POST", "PUT", "PATCH", "DELETE"];
/** nginx avoids an instance after a crash, and two must be left, so that it could repeat the last write. */
const addresses = Array.from({ length: writes.length + 1 }, () => newHost());
const [port, portAfterReload] = [9001, 9002];
const agentHost = newHost();

const files = findShippedFiles();
const programs = { haproxy: routeHaproxies(), nginx: routeNginxes() };
const rendered = new Map<object, string>();
let agent: DevAgent;
let instances: Awaited<ReturnType<typeof startInstances>>;

async function register(Name: string, Meta: Record<string, string> = {}): Promise<void> {
	for (const Address of addresses) {
		const Service = { Service: Name, Port: port, Tags: ["blue"], Meta };
		await agent.client.catalog.register({ Node: Address, Address, Service });
	}
}

beforeAll(async () => {
	agent = await startDevAgent(discoWords, agentHost, ["-hcl", "dns_config { enable_truncate = true }"]);
	instances = await startInstances(addresses, [port, portAfterReload]);
	for (const service of ["api", "web", "shop"]) await register(service);
	for (const address of addresses) await agent.client.kv.put(`services/web/${address}`, `${address}:${port}`);
	await renderFiles();
});
afterAll(async () => {
	instances?.close();
	await agent?.stop();
});

async function renderFiles(): Promise<void> {
	const dir = newDir();
	const words = files.flatMap(({ name, text }, at) => {
		const source = `${dir.path}/${at}-${basename(name)}`;
		writeFileSync(source, text);
		return ["-template", `${source}:${dir.path}/${at}`];
	});

	const env = { HOST: "127.0.0.1", CONSUL_HTTP_ADDR: agent.address };
	await succeed(process.execPath, ["dist/disco-template.js", "-once", ...words], { env });
	for (const [at, file] of files.entries()) rendered.set(file, readFileSync(`${dir.path}/${at}`, "utf8"));
	dir.remove();
}

/** Sends a request, and returns the status, or the error after which a browser would send it again. */
type Send = (method: string, path: string, headers?: Record<string, string>) => Promise<number | string | undefined>;

/** Returns a visitor that keeps its one connection for as long as the proxy lets it. */
function openVisitor(host: string, name = "api.localhost"): Send {
	const agent = new Agent({ keepAlive: true, maxSockets: 1 });
	onTestFinished(() => agent.destroy());

	return (method, path, own) =>
		new Promise((resolve) => {
			const body = method === "GET" ? "" : "order";
			const headers = { host: name, "content-length": body.length, ...own };
			request({ host, port: 8080, agent, method, path, headers }, (response) =>
				response.resume().on("end", () => resolve(response.statusCode)),
			)
				.on("error", (error) => resolve(error.message))
				.end(body);
		});
}

/** Reads a page from each instance, so that the visitor and the proxy have connections to reuse. */
async function browse(send: Send): Promise<void> {
	for (const _ of addresses) expect(await send("GET", "/")).toBe(200);
	instances.takeArrivals();
}

async function expectNoForgery(send: Send): Promise<void> {
	const spellings = ["X_Forwarded_For", "X-Forwarded_Proto", "x.forwarded-for", "x_forwarded_host", "X-Real_IP"];
	await browse(send);

	for (const name of ["X-Forwarded-For", "X-Forwarded-Proto", ...spellings]) {
		expect(await send("GET", "/", { [name]: "forged" }), name).toBe(200);
		const headers = instances.takeArrivals()[0]?.headers;
		expect(JSON.stringify(headers), name).not.toContain("forged");
		expect(headers).toMatchObject({ "x-forwarded-for": expect.stringMatching(/^127\./), "x-forwarded-proto": "http" });
	}
}

async function expectOnce(send: Send, methods: readonly string[], path: string, status: number): Promise<void> {
	for (const method of methods) {
		await browse(send);
		expect(await send(method, path), `${method} ${path}`).toBe(status);
		expect(instances.takeArrivals(), `${method} ${path}`).toMatchObject([{ method, path, body: "order" }]);
	}
}

/** Sends a POST on a connection from before a reload, and returns the port at which it has arrived. */
async function postAfterReload(send: Send, proxy: string, reload: () => Promise<void>): Promise<number | undefined> {
	await browse(send);
	await reload();
	const status = await send("POST", "/");
	const arrivals = instances.takeArrivals();

	if (proxy === "nginx" && typeof status === "string" && arrivals.length === 0) printExcused("old nginx", 1);
	else expect([status, arrivals], "after a reload").toMatchObject([200, [{ method: "POST", body: "order" }]]);
	return arrivals[0]?.port;
}

test("the search finds files of each kind", () => {
	expect(files.map(({ name, proxy }) => `${name} ${proxy}`)).toEqual(
		expect.arrayContaining([
			...["README.md", "docs/topics/templates.md"].flatMap((page) => [`${page} haproxy`, `${page} nginx`]),
			...["haproxy/haproxy.hbs", "etcd/haproxy.ctmpl"].map((name) => `examples/${name} haproxy`),
			...["nginx/nginx.ctmpl", "nginx-upstreams/upstreams.ctmpl"].map((name) => `examples/${name} nginx`),
			"examples/nginx-zone/zone.conf nginx",
		]),
	);
});

/** Debian's nginx cannot follow SRV records. */
const canRun = (text: string, program: string) => basename(program) !== "nginx" || !text.includes(" resolve;");

const fileCases = files.flatMap((file) =>
	programs[file.proxy]
		.filter((program) => canRun(file.text, program))
		.map((program) => [file.name, basename(program), file, program] as const),
);

test.each(fileCases)("%s with %s", async (_name, _title, file, program) => {
	const host = newHost();
	const text = (rendered.get(file) ?? "")
		.replace(usualAddress, `${host}:8080`)
		.replace("127.0.0.1:8600", `${agentHost}:8600`);
	const load = prepareProxy(file.proxy, program);
	await load(text);
	const send = openVisitor(host);
	await eventually("a response", async () => (await send("GET", "/")) === 200);

	await expectOnce(send, writes, "/closing", 200);
	if (!file.isFragment) {
		await expectNoForgery(send);
		const reload = () => load(text.replaceAll(`:${port}`, `:${portAfterReload}`));
		const reached = await postAfterReload(send, file.proxy, reload);
		if (file.proxy === "haproxy") expect(reached).toBe(portAfterReload);
	}

	// The user's own `proxy_pass` repeats PUT and DELETE, which no line in an upstream can change.
	const protectedWrites = file.isFragment && file.proxy === "nginx" ? ["POST", "PATCH"] : writes;
	await expectOnce(send, protectedWrites, "/crash", 502);
});

const balancerCases = Object.entries(programs).flatMap(([kind, each]) =>
	each.map((program) => [basename(program), kind, program] as const),
);

test.each(balancerCases)("the balancer with %s", async (_title, kind, program) => {
	const [host, route] = [newHost(), "http://routed.example.com"];
	await register("routed", { route });
	const args = [`-kind=${kind}`, `-program=${program}`, ...(kind === "haproxy" ? ["-by-name"] : [])];
	const dataDir = scratchDir().path("data");
	const balancer = await startBalancer({ host, agent: agent.address, dataDir, args, httpPort: 8080 });
	onTestFinished(() => balancer.stop());

	const names = ["routed.example.com", ...(kind === "haproxy" ? ["api.localhost"] : [])];
	for (const name of names) await balancer.until(`http://${name}/`, 200);
	const visitors = names.map((name) => openVisitor(host, name));

	await postAfterReload(openVisitor(host, names[0]), kind, async () => {
		await register("routed", { route, route_header_x_version: "2" });
		await eventually("the new rule", async () => (await balancer.ask(route)).headers["x-version"] === "2");
		await balancer.until(route, 200);
		instances.takeArrivals();
	});

	for (const send of visitors) {
		await expectOnce(send, writes, "/closing", 200);
		await expectNoForgery(send);
		await expectOnce(send, writes, "/crash", 502);
	}
});
