// The guards that every request passes, tested only through a listening server.
import { get } from "node:http";
import { afterEach, describe, expect, test } from "vitest";
import { DiscoError } from "../../../lib/errors.ts";
import { createLogger } from "../../../lib/log/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { outsideHeader } from "../../../protocol/routes/web-ui.ts";
import { noAgentTokens } from "../../local/index.ts";
import { allowAll, anonymousToken, type PermissionsSource } from "../../security/policy/index.ts";
import { agent, closeAgents, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

const denyAll = { allows: () => false, allowsTree: () => false };
/** Knows the tokens `root`, `weak` and `anonymous`. Requests without a token may do everything. */
const permissions: PermissionsSource = {
	getPermissions(secret) {
		if (secret === "root") return { accessorId: "root-id", permissions: allowAll };
		if (secret === "weak") return { accessorId: "weak-id", permissions: denyAll };
		if (["", "anonymous"].includes(secret)) return { accessorId: anonymousToken.accessorId, permissions: allowAll };
		throw new DiscoError("ACL_NOT_FOUND", "ACL not found");
	},
};
const withDefaultToken = { permissions, tokens: { ...noAgentTokens, forRequests: () => "root" } };
const visitor = (address = "203.0.113.5") => ({ [outsideHeader]: "1", "X-Real-IP": address });
const statusOf = async (response: Promise<Response>) => (await response).status;

describe("a visitor who comes through the web UI's route", () => {
	test.each([
		["", 403],
		["anonymous", 403],
		["unknown", 403],
		["root", 200],
	])("gets neither the default nor the anonymous token: %j is %i", async (token, status) => {
		const { base, store } = await agent({}, withDefaultToken);
		const headers = { ...visitor(), "X-Consul-Token": token };

		// A local client asks twice first, so that a cached response would be noticed.
		for (const _ of [1, 2]) expect(await statusOf(fetch(`${base}/v1/catalog/nodes`))).toBe(200);
		for (const path of ["catalog/nodes", "status/leader", "agent/self"])
			expect(await statusOf(fetch(`${base}/v1/${path}`, { headers }))).toBe(status);
		expect(await statusOf(put(`${base}/v1/kv/a`, "1", headers))).toBe(status);
		expect(store.kvGet("a").value !== undefined).toBe(status === 200);
	});

	test("is rejected while access control is off", async () => {
		const { base } = await agent();
		expect(await statusOf(fetch(`${base}/v1/catalog/nodes?token=root`, { headers: visitor() }))).toBe(403);
		expect(await statusOf(put(`${base}/v1/kv/a?token=root`, "1", visitor()))).toBe(403);
	});

	test.each([
		["10.0.0.5", 200],
		["203.0.113.5", 403],
		["127.0.0.1", 403],
		["", 403],
	])("from %j needs an allowed address to write: %i", async (address, status) => {
		const { base } = await agent({ allowWriteFrom: ["127.0.0.0/8", "10.0.0.0/8"] }, { permissions });
		expect(await statusOf(put(`${base}/v1/kv/a?token=root`, "1", visitor(address)))).toBe(status);
	});
});

test("a request's own token replaces the default token, and a cached response is not shared between tokens", async () => {
	const { base } = await agent({}, withDefaultToken);
	await put(`${base}/v1/kv/a`, "secret");

	for (const path of ["kv/a", "agent/self"]) {
		const read = (headers: Record<string, string>) => statusOf(fetch(`${base}/v1/${path}`, { headers }));
		for (const _ of [1, 2, 3]) expect([await read({}), await read({ "X-Consul-Token": "root" })]).toEqual([200, 200]);
		expect(await read({ "X-Consul-Token": "weak" })).toBe(403);
		expect(await read({ Authorization: "Bearer weak" })).toBe(403);
		expect(await read({ "X-Consul-Token": "unknown" })).toBe(403);
	}
});

test("a cached response is not given to a page that has rebound its name", async () => {
	const { base } = await agent();
	const read = (headers: Record<string, string>) =>
		new Promise((resolve, reject) => {
			get(`${base}/v1/catalog/nodes`, { headers }, (got) => resolve(got.resume().statusCode)).on("error", reject);
		});

	for (const _ of [1, 2, 3]) expect(await read({})).toBe(200);
	expect(await read({ Host: "site.example:8500", "Accept-Language": "en" })).toBe(403);
});

test.each(["/v1/kv/%73ecret", "/v1/k%76/secret", "/v1/kv//secret"])(
	"%s is blocked like its plain form",
	async (path) => {
		const { base } = await agent({ blockEndpoints: ["/v1/kv/secret"] });
		expect([await statusOf(fetch(base + path)), await statusOf(put(base + path))]).toEqual([403, 403]);
	},
);

test("allow_write_http_from also restricts DELETE and POST", async () => {
	const { base } = await agent({ allowWriteFrom: ["10.0.0.0/8"] });
	expect(await statusOf(fetch(`${base}/v1/kv/a`, { method: "DELETE" }))).toBe(403);
	expect(await statusOf(fetch(`${base}/v1/query`, { method: "POST", body: "{}" }))).toBe(403);
});

test.each([
	["kv/a", 512 * 1024],
	["agent/service/register", 512 * 1024],
	["catalog/register", 4 * 1024 ** 2],
])("the body of %s may have %i bytes, with or without a declared length", async (path, bytesMax) => {
	const { base, store } = await agent();
	const url = `${base}/v1/${path}`;
	const tooLarge = " ".repeat(bytesMax + 1);

	expect(await statusOf(put(url, tooLarge))).toBe(413);
	expect(await statusOf(fetch(url, { method: "PUT", body: new Blob([tooLarge]).stream(), duplex: "half" }))).toBe(413);
	expect(store.kvGet("a").value).toBeUndefined();
	expect(await statusOf(put(url, tooLarge.slice(1)))).not.toBe(413);
});

test("every write is audited, even a denied one, and neither the audit nor the log has a token", async () => {
	const [events, lines]: [object[], string[]] = [[], []];
	const logger = createLogger({ level: "debug", write: (line) => lines.push(line), clock: nodeClock });
	const { base } = await agent({}, { ...withDefaultToken, logger, audit: (event) => void events.push(event) });

	await fetch(`${base}/v1/kv/a?token=root`);
	await put(`${base}/v1/kv/a?token=weak`);
	await put(`${base}/v1/kv/a?%74oken=unknown`);
	await put(`${base}/v1/kv/a`);
	await put(`${base}/v1/kv/a`, "", visitor());

	const event = (accessor_id: string, status: string) => ({ auth: { accessor_id }, response: { status } });
	await expect
		.poll(() => events)
		.toMatchObject([
			event("weak-id", "403"),
			event("", "403"),
			event("root-id", "200"),
			event(anonymousToken.accessorId, "403"),
		]);
	expect(lines.join("")).toContain("token=<hidden>");
	expect(JSON.stringify([events, lines])).not.toMatch(/=(?:root|weak|unknown)/);
});
