import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync } from "node:fs";
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, request, type ServerResponse } from "node:http";
import { get } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { type Crowd, startCrowd } from "../support/crowd/index.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { printExcused } from "../support/excuses.ts";
import { isExploring } from "../support/long.ts";
import { eventually, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { prepareExampleSite } from "./example-site.ts";
import type { Site } from "./example-steps.ts";

// Holds the README's second line to the same expectations with HAProxy and with nginx. An ordinary user runs the proxy.

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

const checksum = (data: Buffer) => createHash("sha256").update(data).digest("hex");
const small = Buffer.from("amount=5");
const large = randomBytes(3_000_000);
const cookie = `session=${"x".repeat(10_000)}`;

interface Sent {
	readonly method?: string;
	readonly headers?: OutgoingHttpHeaders;
	readonly body?: Buffer;
}

/** The writes that nginx treats differently, by their method, and by whether their body fits into memory. */
const writes: readonly Sent[] = [
	{ method: "DELETE" },
	{ method: "MKCOL" },
	{ method: "PATCH", body: small },
	...["POST", "PUT"].flatMap((method) =>
		[small, large].flatMap((body) => [
			{ method, body },
			{ method, body, headers: { "transfer-encoding": "chunked" } },
		]),
	),
];
const nameOf = ({ method, body, headers }: Sent) => `${method} ${body?.length} ${JSON.stringify(headers)}`;

async function send({ host }: Site, path: string, { method = "GET", headers, body }: Sent = {}) {
	const all = { host: "api.localhost:8080", ...headers };
	const outgoing = request({ host, port: 8080, path, method, headers: all, agent: false }).end(body);
	const [response] = (await once(outgoing, "response")) as [IncomingMessage];
	return { status: response.statusCode, headers: response.headers, text: await text(response) };
}

/** Registers an instance of `api`, with a check if it gets a status. */
function register({ host }: Site, ID: string, Port: number, Status?: "warning" | "critical") {
	const Checks = Status === undefined ? [] : [{ CheckID: ID, Name: ID, ServiceID: ID, Status }];
	return agent.client.catalog.register({ Node: host, Address: host, Service: { ID, Service: "api", Port }, Checks });
}

/** Starts an instance that describes each request. `/report` returns 503, and `/export` drops the connection. */
async function addMirror(site: Site, id: string, received: string[] = []): Promise<number> {
	async function respond(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
		const { method, url, headers } = incoming;
		received.push(`${method} ${url}`);
		const body = checksum(await buffer(incoming));
		if (url === "/export") return void incoming.socket.destroy();

		const own = { "x-instance": id, "set-cookie": cookie, location: "http://api/next" };
		response.writeHead(url === "/report" ? 503 : 200, own).end(JSON.stringify({ method, url, headers, body }));
	}

	const server = createServer((incoming, response) => void respond(incoming, response));
	await once(server.listen(0, site.host), "listening");
	onTestFinished(() => void server.close().closeAllConnections());

	const { port } = server.address() as AddressInfo;
	await register(site, id, port);
	return port;
}

/** Changes an instance, and waits for the reload that nginx needs. Until then, its previous workers also accept. */
async function applyChange<Result>(site: Site, change: () => Promise<Result>): Promise<Result> {
	const before = site.reloads();
	const result = await change();
	if (site.proxy === "nginx") await eventually("the end of the reload", () => site.reloads() > before);
	return result;
}

/** Waits until each visitor has used all of its kept connections, of which it has at most 16. */
async function useKeptConnections(crowd: Crowd): Promise<void> {
	const count = () => crowd.report().succeeded.put ?? 0;
	const before = count();
	await eventually("requests on all kept connections", () => count() > before + 16);
}

describe.each(["haproxy", "nginx", "nginx-newest"])("%s", (program) => {
	const prepare = () => prepareExampleSite(agent, programPath(program), { isOrdinaryUser: true });

	async function start(site: Site, ...words: string[]) {
		const tool = site.start(["-template", `${site.template}:${site.file}`, "-exec", "reload", ...words]);
		await eventually("the first reload", () => site.reloads() > 0);
		return tool;
	}

	test("the application sees the visitor's request, and the visitor sees its response", async () => {
		const site = prepare();
		await addMirror(site, "a");
		await start(site);

		const url = "//a%2Fb/./c?d=%20e&";
		const forged = { "x-forwarded-for": "203.0.113.9", "x-forwarded-proto": "https" };
		const response = await send(site, url, { headers: { ...forged, cookie } });
		const forwarded = { "x-forwarded-for": expect.stringMatching(/^127\.[\d.]+$/), "x-forwarded-proto": "http" };
		expect(JSON.parse(response.text)).toMatchObject({
			url,
			headers: { ...forwarded, host: "api.localhost:8080", cookie },
		});
		expect(response.headers).toMatchObject({ "set-cookie": [cookie], location: "http://api/next" });

		// Some frameworks read these names as the headers that the proxy has set. nginx drops all names with underscores.
		for (const name of ["x_forwarded_for", "x-forwarded_proto", "x_real_ip", "api_key"]) {
			const { status, text } = await send(site, "/", { headers: { [name]: "forged" } });
			expect([status, text.includes("forged")], name).toEqual([200, program === "haproxy" && name === "api_key"]);
		}

		const statusFor = async (host: string) => (await send(site, "/", { headers: { host } })).status;
		for (const host of ["API.localhost", "api.localhost.", "api.haproxy.service.consul"])
			expect(await statusFor(host), host).toBe(200);
		for (const host of ["api", "api.example.com", "api.localhost.example.com", "consul.localhost", site.host])
			expect(await statusFor(host), host).toBe(404);
	});

	test("a failing page affects no other request, and a write that was sent is not repeated", async () => {
		const site = prepare();
		const received: string[] = [];
		for (const id of ["a", "b"]) await addMirror(site, id, received);
		await start(site);

		for (const write of writes) {
			received.length = 0;
			expect((await send(site, "/export", write)).status, nameOf(write)).toBe(502);
			expect(received, nameOf(write)).toEqual([`${write.method} /export`]);
		}

		for (let round = 0; round < 4; round++) {
			expect((await send(site, "/report")).status).toBe(503);
			expect((await send(site, "/export")).status).toBe(502);
			expect((await send(site, "/")).status).toBe(200);
		}
	});

	test("a request that no instance has seen goes to another one, and the catalog decides about health", async () => {
		const site = prepare();
		const port = await addMirror(site, "a");
		await register(site, "starting", await freePort(site.host));
		await agent.client.catalog.register({ Node: site.host, Address: site.host, Service: { Service: "portless" } });
		await start(site);

		// Each request is sent twice, so that one of the two meets the instance that does not listen.
		for (const sent of [{ method: "GET" }, ...writes].flatMap((each: Sent) => [each, each])) {
			const response = await send(site, "/", sent);
			expect(response.status, nameOf(sent)).toBe(200);
			expect(JSON.parse(response.text)).toMatchObject({
				method: sent.method,
				body: checksum(sent.body ?? Buffer.of()),
			});
		}

		async function expectUnavailable(): Promise<void> {
			for (const method of ["GET", "POST", "PUT"])
				expect([502, 503], method).toContain((await send(site, "/", { method })).status);
		}
		for (const id of ["a", "starting"]) {
			await applyChange(site, () => register(site, id, port, "critical"));
			await eventually("the end of the instance", async () => (await site.ask()) !== "a");
			await expectUnavailable();
		}
		expect([502, 503]).toContain(await site.ask("portless"));

		await register(site, "a", port, "warning");
		await site.serves(["a"]);
	});

	test("a file that the proxy refuses is reported, and the corrected one is loaded", async () => {
		const site = prepare();
		const listener = site.proxy === "nginx" ? `listen ${agent.address};` : `bind "${agent.address}"`;
		const blocked = `{{ if keyExists "blocked" }}${listener}{{ end }}\n`;
		site.edit(site.template, (template) => template.replace(/\t+# For HTTPS/, `${blocked}$&`));
		await site.addInstance("a");
		const statusAddress = `${site.host}:9480`;
		await start(site, "-http", statusAddress);
		const readiness = () => fetch(`http://${statusAddress}/ready`);

		onTestFinished(async () => void (await agent.client.kv.delete("blocked")));
		await agent.client.kv.put("blocked", "");
		await eventually("the cause in the log", () => site.output().includes("Address already in use"));
		await eventually("the cause in /ready", async () => (await (await readiness()).text()).includes("non-zero status"));
		await eventually("the cause in the report for the status", async () =>
			JSON.stringify(await agent.client.consumers.tools()).includes(`a command for ${site.file} has failed`),
		);
		expect((await readiness()).status).toBe(503);
		expect(await site.ask()).toBe("a");

		await agent.client.kv.delete("blocked");
		await site.addInstance("b");
		await site.serves(["a", "b"]);
		await eventually("readiness", async () => (await readiness()).ok);
	});

	test("the commented lines work, even if the service of the path has no instance", async () => {
		const site = prepare();
		const pem = site.path("site.pem");
		const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem];
		await succeed("openssl", ["req", "-x509", ...key, "-subj", "/CN=shop.localhost", "-out", pem]);
		chmodSync(pem, 0o644);
		site.edit(site.template, (template) =>
			template
				.replaceAll(/# (.*(?:8443|site\.pem|[ ]\/api\/ ).*)/g, "$1")
				.replace("127.0.0.1:8443", `${site.host}:8443`)
				.replaceAll(/\/etc\/disco\/\w+\/site\.pem/g, "site.pem"),
		);
		await site.addInstance("s", { service: "shop" });
		await start(site);

		async function visit(path: string, ...more: string[]): Promise<string> {
			const options = ["-skL", "--noproxy", "*", "--connect-to", `::${site.host}:`, "-o", "/dev/null", "-d", "x"];
			const result = "%{http_code} %{method} %{url_effective} %header{x-instance}";
			return (await succeed("curl", [...options, ...more, "-w", result, `http://shop.localhost:8080${path}`])).trim();
		}
		expect(await visit("/cart?item=1")).toBe("200 POST https://shop.localhost:8443/cart?item=1 s");
		expect(await visit("/api/orders")).toMatch(/^50[23] /);
		expect(await visit("/api/orders", "-X", "PUT")).toMatch(/^50[23] /);

		// nginx's buffers would hold back the events of an HTTPS response.
		const events = get({
			host: site.host,
			port: 8443,
			path: "/events",
			rejectUnauthorized: false,
			headers: {
				host: "shop.localhost",
				accept: "text/event-stream",
			},
		});
		const [stream] = (await once(events, "response")) as [IncomingMessage];
		expect(String((await once(stream, "data"))[0])).toContain("data: tick");
		stream.destroy();

		await site.addInstance("a");
		await eventually("the path's service", async () => /^200 .* a$/.test(await visit("/api/orders")));
	});

	test("replacements fail no request, and send none twice", async () => {
		const site = prepare();
		let current = await site.addInstance("i0");
		await start(site);

		const crowd = await startCrowd({
			sites: [{ url: "http://api.localhost/", address: `${site.host}:8080`, service: "api" }],
			kinds: ["fresh", "kept", "post", "put", "webSocket", "eventStream"],
			perSecond: isExploring ? 1_000 : 100,
			openMax: 32,
			deliveries: site.path("deliveries"),
		});

		for (let number = 1; number <= (isExploring ? 30 : 3); number++) {
			const next = await applyChange(site, () => site.addInstance(`i${number}`));
			await site.serves([current.instance, next.instance]);
			// nginx's previous workers know only the previous instance, and serve each kept connection once more.
			if (site.proxy === "nginx") await useKeptConnections(crowd);

			await applyChange(site, current.deregister);
			await site.serves([next.instance]);
			await current.stop();
			current = next;
		}

		const { failures, visits } = await crowd.stop();
		const isClosedByReload = (reason: string) =>
			program === "nginx" && /^(kept|post|put): (ECONNRESET|EPIPE)$/.test(reason);
		for (const [reason, count] of Object.entries(failures))
			if (isClosedByReload(reason)) printExcused("old nginx", count);
		console.info(`${program}: ${visits} visits`);
		expect(Object.keys(failures).filter((reason) => !isClosedByReload(reason))).toEqual([]);
	}, 180_000);
});
