import { describe, expect, it, onTestFinished, vi } from "vitest";
import { errorCode } from "../../../../lib/errors.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import {
	bytes,
	read,
	registration,
	serviceContent,
	startServer,
	write,
} from "../../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../../endpoints/endpoints.ts";
import type { AclPolicyContent } from "../../../state/index.ts";
import { allowAll } from "../../policy/index.ts";
import { guardEndpoints } from "./guard-endpoints.ts";
import { createServerPermissions } from "./server-permissions.ts";
import { token } from "./testing/acl-records.ts";
import { listView } from "./views.ts";

const all = (expression: string) => () => expression !== "none";
const filters = {
	node: all,
	service: all,
	check: all,
	nodeInfo: all,
	catalogService: all,
	instance: all,
	listedService: all,
};

/** Starts a server with ACLs and one token, `secret-t`, whose policy may read everything. */
async function start() {
	const { endpoints: own, clock, store } = await startServer();
	const { acl } = store;
	const policy = (rules: string): AclPolicyContent => ({ id: "p", name: "p", description: "", rules, datacenters: [] });
	let index = 1_000;
	const change = {
		policy: (rules: string) => acl.policies.set(++index, policy(rules)),
		token: (expiresMs?: number) =>
			acl.tokens.set(++index, token("t", { policies: ["p"], ...(expiresMs === undefined ? {} : { expiresMs }) }), 0),
		otherToken: () => acl.tokens.set(++index, token("other", { policies: ["p"] }), 0),
		end: () => acl.tokens.delete(++index, "t"),
	};

	change.policy(everything);
	const permissions = createServerPermissions({
		tables: () => store.acl,
		hash: String,
		datacenter: "dc1",
		defaultPolicy: "deny",
		clock,
	});
	const endpoints = guardEndpoints<Endpoints>(own, {
		permissions,
		datacenter: "dc1",
		state: store,
		filters,
		keyListPolicy: false,
	});
	let flags = 0n;
	const put = (key: string) => own.kv.write({ operation: "set", key, value: bytes(""), flags: ++flags }, write);

	await put("a");
	await own.catalog.register(registration("n1", { service: serviceContent("web") }), write);
	return { own, endpoints, clock, store, change, put };
}

const everything =
	'key_prefix "" { policy = "read" } node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }';
const asked = { ...read, token: "secret-t", maxWaitMs: 60_000 };

describe("a request that waits", () => {
	it.each([
		["the token is deleted", "ACL_NOT_FOUND"],
		["the token expires", "ACL_NOT_FOUND"],
		["the policy loses the rule", "PERMISSION_DENIED"],
	])("ends with 403 when %s", async (what, code) => {
		const { endpoints, clock, change, put } = await start();
		change.token(what === "the token expires" ? clock.nowMs() + 5_000 : undefined);
		const { index } = await endpoints.kv.get("a", asked);
		const waiting = endpoints.kv.get("a", { ...asked, minIndex: index }).then(
			() => "answered",
			(error: unknown) => errorCode(error),
		);
		await clock.advanceAsync(1_000);
		if (what === "the token is deleted") change.end();
		if (what === "the policy loses the rule") change.policy('key_prefix "" { policy = "deny" }');
		await clock.advanceAsync(4_000);
		expect(await waiting).toBe(code);
		await put("a");
	});

	it("never shows a value that is written together with the loss of the right", async () => {
		const { endpoints, clock, change, put } = await start();
		change.token();
		const { index } = await endpoints.kv.list("", asked);
		const waiting = endpoints.kv.list("", { ...asked, minIndex: index });
		await clock.advanceAsync(10);
		const written = put("secret");
		change.policy('key_prefix "" { policy = "read" } key "secret" { policy = "deny" }');
		await written;
		await clock.advanceAsync(10);
		const { value, filteredByAcls } = await waiting;
		expect([value.map(({ key }) => key), filteredByAcls]).toEqual([["a"], true]);
	});

	it("returns what the token may still read when its permissions change", async () => {
		const { endpoints, clock, change } = await start();
		change.token();
		const { index } = await endpoints.health.service("web", asked);
		const waiting = endpoints.health.service("web", { ...asked, minIndex: index });
		await clock.advanceAsync(10);
		change.policy('service_prefix "" { policy = "read" }');
		await clock.advanceAsync(10);
		expect(await waiting).toMatchObject({ value: [], index, filteredByAcls: true });
	});

	it("continues while other tokens and policies change", async () => {
		const { endpoints, clock, change, put } = await start();
		change.token();
		const { index } = await endpoints.kv.get("a", asked);
		let isOver = false;
		const waiting = endpoints.kv.get("a", { ...asked, minIndex: index }).finally(() => {
			isOver = true;
		});
		await clock.advanceAsync(10);
		change.otherToken();
		await clock.advanceAsync(10);
		expect(isOver).toBe(false);
		await Promise.all([put("a"), clock.advanceAsync(10)]);
		expect((await waiting).value?.flags).toBe(2n);
	});

	it("ends when its client has gone", async () => {
		const { endpoints, clock, change } = await start();
		change.token();
		const { index } = await endpoints.kv.get("a", asked);
		const client = new AbortController();
		const waiting = endpoints.kv.get("a", { ...asked, minIndex: index, signal: client.signal });
		const failed = expect(waiting).rejects.toMatchObject({ code: "WAIT_ABORTED" });
		await clock.advanceAsync(10);
		client.abort();
		await failed;
	});
});

describe("lists", () => {
	it("are the same object for tokens with the same permissions, and the original one if nothing is hidden", async () => {
		const { own, endpoints, change } = await start();
		change.token();
		change.otherToken();
		const { value } = await endpoints.kv.list("", asked);
		expect(value).toBe((await own.kv.list("", read)).value);
		change.policy('service_prefix "" { policy = "read" }');
		const first = await endpoints.kv.list("", asked);
		const second = await endpoints.kv.list("", { ...asked, token: "secret-other" });
		expect(first).toMatchObject({ value: [], filteredByAcls: true });
		expect(second.value).toBe(first.value);
		// Requests without a token do not learn that something is hidden.
		expect(await endpoints.kv.list("", read)).not.toHaveProperty("filteredByAcls");
	});

	it.each(["", "/"])(
		"of names are the same as without access control if nothing is hidden: separator %j",
		async (separator) => {
			const { own, endpoints, change, put } = await start();
			change.token();
			for (const key of ["b/1", "b/2", "c/d/e"]) await put(key);
			for (const prefix of ["", "b", "b/", "c/d"]) {
				const { value } = await own.kv.keys(prefix, separator, read);
				expect((await endpoints.kv.keys(prefix, separator, asked)).value).toEqual(value);
			}
		},
	);

	it("report hidden entries only if the filter would have kept them", async () => {
		const { endpoints, change } = await start();
		change.token();
		change.policy("");
		expect(await endpoints.catalog.nodes({ ...asked, filter: "all" })).toHaveProperty("filteredByAcls", true);
		expect(await endpoints.catalog.nodes({ ...asked, filter: "none" })).not.toHaveProperty("filteredByAcls");
	});

	it("of a million keys leave time for other work", async () => {
		const names = Array.from({ length: 1_000_000 }, (_, at) => `k${at}`);
		// The clock advances by a millisecond for each 1,000 keys, so that the speed of the machine does not matter.
		let visited = 0;
		const clock = vi.spyOn(nodeClock, "monotonicMs").mockImplementation(() => visited / 1_000);
		onTestFinished(() => clock.mockRestore());

		let [withoutPause, mostWithoutPause] = [0, 0];
		const otherWork = () => {
			withoutPause = 0;
			next = setImmediate(otherWork);
		};
		let next = setImmediate(otherWork);
		onTestFinished(() => clearImmediate(next));

		const { value, isPartial } = await listView(names, allowAll, (name) => {
			visited++;
			mostWithoutPause = Math.max(mostWithoutPause, ++withoutPause);
			return name.startsWith("k1");
		});
		expect([value.length, isPartial]).toEqual([111_111, true]);
		expect(mostWithoutPause).toBeLessThan(10_000);
	});
});
