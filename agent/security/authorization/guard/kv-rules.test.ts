import { describe, expect, it } from "vitest";
import { errorCode, errorMessage } from "../../../../lib/errors.ts";
import { bytes, read, startServer, write } from "../../../datacenter/testing/test-server.ts";
import type { KvChange } from "../../../endpoints/kv-types.ts";
import { compilePermissions, parsePolicy } from "../../policy/index.ts";
import { guardEndpoints } from "./guard-endpoints.ts";

const all = () => () => true;
const filters = {
	node: all,
	service: all,
	check: all,
	nodeInfo: all,
	catalogService: all,
	instance: all,
	listedService: all,
};

/** Starts a server with keys, and returns its endpoints for a token with these rules. */
async function start(rules: string) {
	const { endpoints: own, store: state } = await startServer();
	await own.kv.keepHistory([{ prefix: "", revisionsMax: 10 }], write);

	for (const key of ["a/1", "a/secret/2", "b/1", "c/1"]) {
		await own.kv.write({ operation: "set", key, value: bytes(key), flags: 0n }, write);
	}

	const permissions = compilePermissions([parsePolicy(rules, "")], "deny");
	const { kv } = guardEndpoints(own, {
		permissions: { getPermissions: () => ({ accessorId: "the-accessor", permissions }) },
		datacenter: "dc1",
		state,
		filters,
		keyListPolicy: false,
	});
	const token = "secret";

	return {
		own,
		kv,
		change: (change: KvChange) => kv.change?.(change, { datacenter: "", token, isDryRun: false }),
		page: async (prefix: string, search = "") =>
			kv.page?.({ prefix, search, inValues: true, after: "", limit: 10 }, { ...read, token }),
	};
}

const rules = `
key_prefix "a/" { policy = "read" }
key_prefix "a/secret/" { policy = "deny" }
key_prefix "b/" { policy = "write" }`;
const copy = { kind: "copy", from: "a/", to: "b/", isPrefix: true, isMove: false, overwrites: true } as const;

describe("access control for pages and changes of keys", () => {
	it("leaves out what the token may not read, also in counts, searches and copies", async () => {
		const { page, change } = await start(rules);
		expect(await page("")).toMatchObject({
			filteredByAcls: true,
			value: {
				total: 2,
				entries: [
					{ name: "a/", count: 1 },
					{ name: "b/", count: 1 },
				],
			},
		});
		expect((await page("", "secret"))?.value.entries).toEqual([]);
		expect(await change(copy)).toMatchObject({ filteredByAcls: true, changed: ["b/1"], created: [] });
	});

	it.each<[string, KvChange]>([
		["move keys that it may only read", { ...copy, isMove: true }],
		["copy to other places", { ...copy, to: "c/" }],
		["delete a folder", { kind: "delete", names: ["a/"] }],
		["delete a key", { kind: "delete", names: ["b/1", "c/1"] }],
		["import", { kind: "import", entries: [{ key: "c/2", value: bytes(""), flags: 0n }], overwrites: true }],
	])("refuses to %s, and changes nothing", async (_, change) => {
		const server = await start(rules);
		const before = (await server.own.kv.list("", read)).value;
		expect(await server.change(change)?.catch(errorCode)).toBe("PERMISSION_DENIED");
		expect((await server.own.kv.list("", read)).value).toEqual(before);
	});

	it("does not name hidden keys when it refuses to undo a change", async () => {
		const { own, change } = await start(rules);
		const hidden = (await own.kv.get("a/secret/2", read)).value?.modifyIndex ?? 0;
		const message = await change({ kind: "undo", index: hidden })?.catch(errorMessage);
		expect(message).toMatch(/may not read/);
		expect(message).not.toContain("a/secret/2");
	});

	it("lists the readable keys with a history, also deleted ones", async () => {
		const { own, kv } = await start(rules);
		for (const key of ["a/gone", "a/secret/gone"]) {
			await own.kv.write({ operation: "set", key, value: bytes("x"), flags: 0n }, write);
			await own.kv.write({ operation: "delete", key }, write);
		}

		const { value } = await kv.historyKeys("a/", { ...read, token: "secret" });
		expect(value).toContain("a/gone");
		expect(value.filter((key) => key.startsWith("a/secret/") || !key.startsWith("a/"))).toEqual([]);
	});

	it("stores the token's name as the author, whatever the client says", async () => {
		const { own, kv } = await start(rules);
		const author = { name: "somebody else", isVerified: false };
		const written = { operation: "set", key: "b/2", value: bytes("x"), flags: 0n } as const;
		await kv.write(written, { datacenter: "", token: "secret", author, note: "why" });
		await own.kv.write({ ...written, value: bytes("y") }, { ...write, author });
		expect((await own.kv.history("b/2", read)).value).toMatchObject([
			{ author: "the-accessor", note: "why" },
			{ author: "somebody else (unverified)" },
		]);
	});
});
