import { request } from "node:http";
import { connect } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import type { HttpConfig } from "../index.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";
import { createCrossSiteGuard } from "./cross-site-guard.ts";

afterEach(closeAgents);

/** Headers that a browser sends with every request. */
const browser = { "Accept-Language": "en", "User-Agent": "Mozilla/5.0" };

/** Sends a request with exactly these headers, and returns its status. `fetch` allows neither `Host` nor `Origin`. */
function ask(port: number, method: string, headers: Record<string, string>, path = "/v1/kv/a"): Promise<number> {
	return new Promise((resolve, reject) => {
		const sent = request({ port, host: "127.0.0.1", method, path, headers }, (response) => {
			response.resume();
			response.on("end", () => resolve(response.statusCode ?? 0));
		});
		sent.on("error", reject);
		sent.end(method === "GET" ? undefined : "x");
	});
}

async function statuses(config: Partial<HttpConfig>, method: string, headers: Record<string, string>) {
	const { port } = await agent(config);
	const withPort = Object.fromEntries(
		Object.entries(headers).map(([name, value]) => [name, value.replace("PORT", String(port))]),
	);
	const sized = await ask(port, method, { ...withPort, ...(method === "GET" ? {} : { "Content-Length": "1" }) });
	const chunked = await ask(port, method, { ...withPort, "Transfer-Encoding": "chunked" });
	return [sized, chunked];
}

const refused = [403, 403];
const taken = [200, 200];

describe("requests of other sites' pages", () => {
	it.each<[why: string, headers: Record<string, string>]>([
		["another origin", { ...browser, Origin: "http://site.example" }],
		["another origin over HTTPS", { ...browser, Origin: "https://site.example:8500" }],
		["an opaque origin", { ...browser, Origin: "null" }],
		["cross-site without an origin", { ...browser, "Sec-Fetch-Site": "cross-site" }],
		["a form in an older browser", { Referer: "http://site.example/page" }],
		["cross-site from an address", { Origin: "http://203.0.113.5", "Sec-Fetch-Site": "cross-site" }],
		["a rebound name", { ...browser, Host: "site.example:PORT", Origin: "http://site.example:PORT" }],
		["a rebound name without a port", { Host: "site.example", Origin: "http://site.example" }],
		["a rebound name in capitals", { Host: "SITE.example.:PORT", Origin: "http://site.example.:PORT" }],
	])("cannot write: %s", async (_, headers) => {
		expect(await statuses({}, "PUT", headers)).toEqual(refused);
	});

	it("cannot read through a rebound name", async () => {
		const { port } = await agent();
		const host = `site.example:${port}`;
		expect(await ask(port, "GET", { ...browser, Host: host }, "/v1/catalog/nodes")).toBe(403);
		expect(await ask(port, "GET", { ...browser, Host: host }, "/v1/agent/self")).toBe(403);
		expect(await ask(port, "GET", { ...browser, Host: `localhost:${port}` }, "/v1/agent/self")).toBe(200);
	});

	it.each(["172.17.0.1", "fd00::1", ""])("cannot rebind a name from %j, until ACLs deny by default", (peer) => {
		const settings = { nodeName: "n1", compat: false, deniesByDefault: false };
		const guard = createCrossSiteGuard(settings);
		const status = (host: string) => guard.check("GET", { host, "accept-language": "en" }, () => peer)?.status;

		expect(["site.example:8500", "localhost:8500", "10.0.0.1:8500"].map(status)).toEqual([403, undefined, undefined]);
		settings.deniesByDefault = true;
		expect(status("site.example:8500")).toBeUndefined();
	});

	it.each<[why: string, headers: Record<string, string>]>([
		["a program", {}],
		["a program that knows the agent by another name", { Host: "consul.example.com:PORT" }],
		["Node's fetch", { Host: "consul.example.com:PORT", "Accept-Language": "*", "Sec-Fetch-Mode": "cors" }],
		["the agent's own page", { ...browser, Host: "localhost:PORT", Origin: "http://localhost:PORT" }],
		["its page by address", { ...browser, Origin: "http://127.0.0.1:PORT", "Sec-Fetch-Site": "same-origin" }],
		["its page in an older browser", { Host: "localhost:PORT", Referer: "http://localhost:PORT/ui/" }],
		["a page of the user's on localhost", { ...browser, Host: "localhost:PORT", Origin: "http://app.localhost:3000" }],
		["the node's name", { ...browser, Host: "n1.example.com:PORT", Origin: "http://n1.example.com:PORT" }],
		["a name from a container", { Host: "host.docker.internal:PORT", Origin: "http://host.docker.internal:PORT" }],
		["a name of the agent's DNS", { Host: "n1.node.consul:PORT", Origin: "http://n1.node.consul:PORT" }],
		["a local name", { Host: "consul:PORT", Origin: "http://consul:PORT" }],
		["a proxy that keeps the name", { ...browser, Host: "consul.example.com", Origin: "https://consul.example.com" }],
		["a proxy that changes it", { ...browser, Origin: "https://consul.example.com", "Sec-Fetch-Site": "same-origin" }],
	])("disturb nobody else: %s", async (_, headers) => {
		const config = { nodeName: "n1.example.com", dnsDomains: ["consul"] };
		expect(await statuses(config, "PUT", headers)).toEqual(taken);
	});

	it("may write when http_config.allowed_hosts names them, and with -compat", async () => {
		const headers = { Host: "site.example:PORT", Origin: "http://site.example:PORT", "Sec-Fetch-Site": "cross-site" };
		expect(await statuses({ allowedHosts: ["site.example"] }, "PUT", headers)).toEqual(taken);
		expect(await statuses({ allowedHosts: ["*.example"] }, "PUT", headers)).toEqual(taken);
		expect(await statuses({ allowedHosts: ["*"] }, "PUT", headers)).toEqual(taken);
		expect(await statuses({ compat: true }, "PUT", headers)).toEqual(taken);
		expect(await statuses({ allowedHosts: ["other.example"] }, "PUT", headers)).toEqual(refused);
	});

	it("cannot hide their origin behind thousands of headers", async () => {
		const { port } = await agent();
		const many = Object.fromEntries(Array.from({ length: 5_000 }, (_, count) => [`X-${count}`, "1"]));
		expect(await ask(port, "PUT", { ...many, Origin: "http://site.example", "Content-Length": "1" })).toBe(403);
	});

	it("learn the option's name", async () => {
		const { port } = await agent();
		const socket = connect(port, "127.0.0.1");
		socket.write(
			"PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nOrigin: http://site.example\r\nContent-Length: 0\r\n\r\n",
		);
		const [response] = (await new Promise<[Buffer]>((resolve) => socket.once("data", (data) => resolve([data])))) ?? [];
		expect(response.toString()).toMatch(/^HTTP\/1\.1 403 .*http:\/\/site\.example.*http_config\.allowed_hosts/s);
		socket.destroy();
	});
});
