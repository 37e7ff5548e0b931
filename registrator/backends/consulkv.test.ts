import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, test } from "vitest";
import { registration } from "../reconcile/testing/registrations.ts";
import { openBackend } from "./open.ts";

interface Operation {
	readonly KV: { readonly Verb: string; readonly Key: string; readonly Value?: string };
}

const servers: Server[] = [];
afterEach(async () => {
	for (const server of servers.splice(0)) {
		server.closeAllConnections();
		await new Promise((resolve) => server.close(resolve));
	}
});

/**
 * Starts a KV store whose `/v1/kv` rejects some keys, as some versions of Consul do, while transactions accept all
 * keys.
 */
async function keyValueStore(allowed: RegExp) {
	const keys = new Map<string, string>();
	const requests: string[] = [];

	const server = createServer((request, response) => {
		const chunks: Buffer[] = [];
		request.on("data", (chunk: Buffer) => chunks.push(chunk));
		request.on("end", () => {
			const body = Buffer.concat(chunks).toString("utf8");
			const { pathname } = new URL(request.url ?? "/", "http://consul");
			const key = decodeURIComponent(pathname.replace("/v1/kv/", ""));
			requests.push(`${request.method} ${pathname.startsWith("/v1/kv/") ? "kv" : pathname}`);

			if (pathname === "/v1/txn") {
				for (const { KV } of JSON.parse(body) as Operation[]) {
					if (KV.Verb === "set") keys.set(KV.Key, Buffer.from(KV.Value ?? "", "base64").toString("utf8"));
					else keys.delete(KV.Key);
				}
				response.end('{"Results":[],"Errors":null}');
			} else if (!allowed.test(key)) {
				response.writeHead(500).end(`invalid key name, keys should respect the "${allowed.source}" format`);
			} else if (request.method === "GET") {
				const found = [...keys].filter(([name]) => name.startsWith(key));
				const pairs = found.map(([name, value]) => ({
					Key: name,
					Value: Buffer.from(value).toString("base64"),
					Flags: 0,
				}));
				response.end(JSON.stringify(pairs));
			} else {
				if (request.method === "PUT") keys.set(key, body);
				else keys.delete(key);
				response.end("true");
			}
		});
	});

	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	servers.push(server);
	const { port } = server.address() as AddressInfo;
	const backend = openBackend(`consulkv://127.0.0.1:${port}/services`, {}, { ttlSeconds: 0, compat: false });

	return { backend, keys, requests };
}

test.each([
	["before 1.21.5", /^/, ["PUT kv", "PUT kv", "GET kv", "DELETE kv"]],
	["1.21.5", /^[a-zA-Z0-9,_./\-?&=]+$/, ["PUT kv", "PUT /v1/txn", "PUT /v1/txn", "GET kv", "PUT /v1/txn"]],
])("Consul %s has the same keys", async (_version, allowed, expected) => {
	const { backend, keys, requests } = await keyValueStore(allowed);
	await backend.register(registration("web", 8001));
	await backend.register({ ...registration("db", 8002), name: "team/db" });
	expect([...keys]).toEqual([
		["services/api/host:web:80", "10.9.8.7:8001"],
		["services/team/db/host:db:80", "10.9.8.7:8002"],
	]);

	const entries = await backend.list();
	expect(entries.map(({ id, name }) => [id, name])).toEqual([
		["host:web:80", "api"],
		["host:db:80", "team/db"],
	]);

	for (const entry of entries.slice(0, 1)) await backend.deregister(entry);
	expect([...keys.keys()]).toEqual(["services/team/db/host:db:80"]);
	expect(requests).toEqual(expected);

	backend.close();
});
