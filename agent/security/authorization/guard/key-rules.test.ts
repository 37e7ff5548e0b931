// The rules of `kv-rules.ts` without a server. `kv-rules.test.ts` tests them together with one.
import { expect, test } from "vitest";
import { compilePermissions, createPermissionsObserver, parsePolicy } from "../../policy/index.ts";
import { kvRules } from "./kv-rules.ts";
import { Requester } from "./requester.ts";
import { neededBy, requesterWith, runStep } from "./testing/rule-steps.ts";

const withListPolicy = { keyListPolicy: true };

test.each([
	["write", { operation: "set", key: "a" }, "key:write:a"],
	["write", { operation: "delete-tree", prefix: "a" }, "tree:a"],
	["get", "a", "key:read:a"],
	["history", "a", "key:read:a"],
	["historyKeys", "a", "key:list:a"],
	["keepHistory", [], "operator:write"],
] as const)("%s of %j needs %s", (method, argument, grants) => {
	expect(neededBy(kvRules[method], grants, [argument], withListPolicy)).toBe(grants);
});

const names = ["a/1", "a/b/1", "a/b/2", "a/secret/1"];
const readable = names.slice(0, 3);
const reader = (deps = {}) => requesterWith(readable.map((key) => `key:read:${key}`).join(" "), deps);
const records = (keys: readonly string[]) => keys.map((key) => ({ key }));

const listKeys = (by: Requester, keys: readonly string[], prefix: string) =>
	runStep(kvRules.list, "wrap", by, async () => ({ value: records(keys) }), prefix, {});

test("list of a needs key:list:a", async () => {
	expect(await listKeys(requesterWith("key:list:a", withListPolicy), [], "a")).toEqual({ value: [] });
	await expect(listKeys(reader(withListPolicy), [], "a")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

test("list hides unreadable keys, and tells the method which they are", async () => {
	expect(await listKeys(reader(), names, "a/")).toEqual({ value: records(readable), filteredByAcls: true });

	const listAllowed = async (_: string, options: { mayRead(key: string): boolean }) => ({
		value: records(names.filter((key) => options.mayRead(key))),
	});
	expect(await runStep(kvRules.list, "wrap", reader(), listAllowed, "a/", {})).toEqual({ value: records(readable) });
});

test.each(["historyKeys", "unreadable"] as const)("%s hides unreadable keys", async (method) => {
	const shown = await runStep(kvRules[method], "redact", reader(), { value: names });
	expect(shown).toEqual({ value: readable, filteredByAcls: true });
});

test.each([
	["a/", names, "without a token", true],
	["a/", readable, "without a token", true],
	["a/secret/x", [], "without a token", true],
	["a/b/", ["a/b/1"], "without a token", undefined],
	["a/", readable, "with a token", undefined],
	["a/", names, "with -compat", undefined],
	["a/", names, "in a dry run", undefined],
])("a deny rule marks the list %s of %j %s: %s", async (prefix, keys, how, mark) => {
	const rules = 'key_prefix "a/secret/" { policy = "deny" } key_prefix "a/b/" { policy = "read" }';
	const observe = createPermissionsObserver({ record: () => {} } as never, how === "in a dry run");
	const found = observe({ accessorId: "a", permissions: compilePermissions([parsePolicy(rules, "")], "allow") });
	const requester = new Requester(found, how === "with a token", { compat: how === "with -compat" } as never);

	const shown = await listKeys(requester, keys, prefix);
	const visible = keys.filter((key) => how === "in a dry run" || readable.includes(key));
	expect(shown).toEqual({ value: records(visible), filteredByAcls: mark });
});

test("a list of names reveals no directory that has only unreadable keys", async () => {
	const list = (value: string[], prefix: string, separator: string, by = reader()) =>
		runStep(kvRules.keys, "wrap", by, async () => ({ value }), prefix, separator, {});

	expect(await list(names, "a/", "/")).toEqual({ value: ["a/1", "a/b/"], filteredByAcls: true });
	expect(await list(readable, "a/", "")).toEqual({ value: readable });
	expect(await list(readable, "", "/")).toEqual({ value: ["a/"] });
	expect(((await list(readable, "", "/")) as { value: unknown }).value).toBe(
		((await list(readable, "", "/")) as { value: unknown }).value,
	);
	expect(await list(readable, "", "a")).toEqual({ value: ["a"] });
	await expect(list(names, "a/", "", reader(withListPolicy))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

test("a page has only readable keys", async () => {
	const page = (by = reader()) => {
		const read = async (_: unknown, options: { readable(all: unknown): unknown }) => ({
			value: await options.readable(records(names)),
		});
		return runStep(kvRules.page, "wrap", by, read, { prefix: "a/" }, {});
	};

	expect(await page()).toEqual({ value: records(readable), filteredByAcls: true });
	await expect(page(reader(withListPolicy))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

test("a change of many keys gets the token's permissions", () => {
	const change = (_: unknown, options: { permissions: unknown }) => options.permissions;
	const by = requesterWith("key:read:a key:write:b tree:c");
	const permissions = runStep(kvRules.change, "wrap", by, change, {}, {}) as Record<string, (key: string) => unknown>;
	const attempt = (method: string, key: string) => () => permissions[method]?.(key);

	expect(["a", "b"].map((key) => attempt("mayRead", key)())).toEqual([true, false]);
	for (const allowed of [attempt("requireWrite", "b"), attempt("requireTree", "c")]) expect(allowed).not.toThrow();
	for (const denied of [attempt("requireWrite", "a"), attempt("requireTree", "b")]) expect(denied).toThrow("denied");
});
