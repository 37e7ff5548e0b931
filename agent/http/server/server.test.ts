import { request as httpRequest } from "node:http";
import { connect } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import { createLogger } from "../../../lib/log/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { noAgentTokens } from "../../local/index.ts";
import type { PermissionsSource } from "../../security/policy/index.ts";
import { agent, closeAgents, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

/** Sends a request that no client library would send, and returns the raw response. */
function raw(port: number, text: string): Promise<string> {
	return new Promise((resolve, reject) => {
		const socket = connect(port, "127.0.0.1", () => socket.write(text));
		let response = "";
		socket.on("data", (chunk) => {
			response += String(chunk);
		});
		socket.on("end", () => resolve(response)).on("error", reject);
	});
}

describe("paths and methods", () => {
	it.each([
		["GET /v1/kv//a HTTP/1.1", "307", "Location: /v1/kv/a"],
		["GET /v1/kv/x/../a?raw HTTP/1.1", "307", "Location: /v1/kv/a?raw"],
		["GET /v1/kv HTTP/1.1", "307", "Location: /v1/kv/"],
		["GET /v1/kv/a%0Ab HTTP/1.1", "400", ""],
		["GET /v1/kv/a%zz HTTP/1.1", "400", "400 Bad Request"],
		["GET /v1/kv%2Fa HTTP/1.1", "404", "not a recognized HTTP API endpoint"],
		["GET /v1/agent%2fself HTTP/1.1", "404", "not a recognized HTTP API endpoint"],
		["GET /v1/k%76/a%2Fb HTTP/1.1", "404", "X-Consul-Index"],
		["PROPFIND /v1/kv/a HTTP/1.1", "405", "Allow: OPTIONS,GET,PUT,DELETE"],
		["HEAD /v1/kv/a HTTP/1.1", "405", "Allow: OPTIONS,GET,PUT,DELETE"],
		["PATCH /v1/none HTTP/1.1", "404", "not a recognized HTTP API endpoint"],
		["HEAD /v1/kv HTTP/1.1", "307", "Content-Type: text/html"],
		["OPTIONS * HTTP/1.1", "307", "Location: /*"],
		["GET /v1/kv/%ff HTTP/1.1", "400", "The path is not valid UTF-8."],
		["GET /v1/status/leader#a HTTP/1.1", "404", "not a recognized HTTP API endpoint"],
		["GET /v1/status/leader;a HTTP/1.1", "404", "not a recognized HTTP API endpoint"],
		["GET /v1/agent/services/ HTTP/1.1", "404", "not a recognized HTTP API endpoint"],
		["GET /v1/agent/service/register/x HTTP/1.1", "404", "register/x"],
		["GET /v1/agent/service/a%2541:b*%3F HTTP/1.1", "404", "a%41:b*?"],
		[`GET /v1/kv/${"a".repeat(500)} HTTP/1.1`, "404", "X-Consul-Index"],
		["PUT /v1/kv/a HTTP/1.1\r\nContent-Type: ;;", "200", "true"],
		["PUT /v1/kv/a HTTP/1.1\r\nExpect: more", "417", ""],
		["GET /v1/catalog/nodes/ HTTP/1.1", "404", "not a recognized HTTP API endpoint"],
		["GET /zap HTTP/1.1", "404", "ensure the path starts with '/v1/'"],
		["GET /v1/Catalog/nodes HTTP/1.1", "404", ""],
		["POST /v1/kv/a HTTP/1.1", "405", "Allow: OPTIONS,GET,PUT,DELETE"],
		["OPTIONS /v1/kv/a HTTP/1.1", "200", "Allow: OPTIONS,GET,PUT,DELETE"],
		["GET /v1/agent/service/register HTTP/1.1", "405", "Allow: OPTIONS,PUT"],
		["GET /v1/catalog/nodes?a=%zz HTTP/1.1", "500", "Content-Length: 0"],
		["GET /v1/status/leader?a;b HTTP/1.1", "500", "Content-Length: 0"],
	])("%s is %s %s", async (line, status, text) => {
		const { port } = await agent();
		const response = await raw(port, `${line}\r\nHost: x\r\nConnection: close\r\n\r\n`);
		expect(response.split(" ")[1]).toBe(status);
		expect(response.toLowerCase()).toContain(text.toLowerCase());
	});

	it("spells headers as the documentation does", async () => {
		const { port } = await agent();
		const response = await raw(port, "GET /v1/catalog/nodes HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
		expect(response).toMatch(/^X-Consul-Index: \d+\r$/m);
		expect(response).toMatch(/^Content-Type: application\/json\r$/m);
	});
});

describe("long polls", () => {
	it("return when something changes", async () => {
		const { base } = await agent();
		await put(`${base}/v1/kv/a`, "1");
		const index = (await fetch(`${base}/v1/kv/a`)).headers.get("x-consul-index");
		const waiting = fetch(`${base}/v1/kv/a?index=${index}&raw`);
		await put(`${base}/v1/kv/a`, "2");
		expect(await (await waiting).text()).toBe("2");
	});

	it("end when the server closes", async () => {
		const { base, server } = await agent();
		const waiting = fetch(`${base}/v1/kv/a?index=100`);
		const answered = await fetch(`${base}/v1/status/leader`);
		expect(await answered.json()).toBe("127.0.0.1:8300");
		await Promise.all([server.close(), server.close()]);
		expect((await waiting).status).toBe(503);
	});

	it("of a client that has gone do not keep the server from closing", async () => {
		const { port, server } = await agent();
		const gone = httpRequest({ port, path: "/v1/kv/a?index=100" });
		gone.on("error", () => {}).end();
		await new Promise<void>((resolve) => gone.once("socket", (socket) => socket.once("connect", () => resolve())));
		gone.destroy();
		await server.close();
	});
});

describe("permissions", () => {
	const permissions = (token: string) => ({
		allows: ({ resource }: { readonly resource: string }, name: string) =>
			token === "root" || (resource === "key" && name.startsWith("open/")),
		allowsTree: () => false,
	});

	it("are asked for on every route, the token from parameter, header or bearer", async () => {
		const { base } = await agent(
			{},
			{ permissions: { getPermissions: (token) => ({ accessorId: "a", permissions: permissions(token) }) } },
		);
		expect((await put(`${base}/v1/kv/closed/a`, "1")).status).toBe(403);
		expect((await put(`${base}/v1/kv/closed/a?token=root`, "1")).status).toBe(200);
		expect((await put(`${base}/v1/kv/open/a`, "1", { "X-Consul-Token": "other" })).status).toBe(200);
		expect((await put(`${base}/v1/kv/closed/a`, "1", { Authorization: "bearer root" })).status).toBe(200);
		expect((await put(`${base}/v1/kv/closed/a`, "1", { Authorization: "Bearer root more" })).status).toBe(200);
		expect((await fetch(`${base}/v1/kv/closed/a`)).status).toBe(403);
		expect(await (await fetch(`${base}/v1/kv/?keys`)).json()).toEqual(["open/a"]);
		expect(await (await fetch(`${base}/v1/catalog/nodes`)).json()).toEqual([]);
		expect((await fetch(`${base}/v1/agent/self`)).status).toBe(403);
	});

	it("are checked as soon as access control is on", async () => {
		let rights: PermissionsSource | undefined;
		const { base } = await agent({}, { tokens: noAgentTokens, currentPermissions: () => rights });
		expect((await fetch(`${base}/v1/agent/self`)).status).toBe(200);
		rights = { getPermissions: (token) => ({ accessorId: "a", permissions: permissions(token) }) };
		expect((await fetch(`${base}/v1/agent/self`)).status).toBe(403);
		expect((await fetch(`${base}/v1/agent/self?token=root`)).status).toBe(200);
	});
});

describe("listening", () => {
	it("says in one line which address is busy and what to change", async () => {
		const { port } = await agent();
		await expect(agent({ listen: [{ host: "127.0.0.1", port }] })).rejects.toMatchObject({
			code: "ADDRESS_IN_USE",
			message: `HTTP address 127.0.0.1:${port} is in use by another process; stop it, or choose another port with -http-port (ports.http)`,
		});
	});
});

it("logs a request that got its response before its body was read", async () => {
	const lines: string[] = [];
	const logger = createLogger({ level: "debug", write: (line) => lines.push(line), clock: nodeClock });
	const { port } = await agent({}, { logger });
	const size = 3_000_000;
	await raw(
		port,
		`PUT /v1/snapshot HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: ${size}\r\n\r\n${"x".repeat(size)}`,
	).catch(() => "the connection was reset");
	await expect.poll(() => lines.join("")).toMatch(/method=PUT/);
	expect(lines.join("")).toMatch(/Request finished: method=PUT url=\/v1\/snapshot from=127\.0\.0\.1:\d+/);
});
