import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Permission } from "./authorizer.ts";
import { permissionNames } from "./explain-needs.ts";
import { createPermissionsObserver } from "./observed-permissions.ts";
import { parsePolicy } from "./parse-policy.ts";
import { compilePermissions } from "./permissions.ts";
import { formatRule } from "./rule.ts";
import { explainNeed } from "./smallest-policy.ts";
import { suggestedPolicy } from "./suggested-policy.ts";
import { UseLog } from "./use-log.ts";

const suggested = (...uses: readonly (readonly [permission: string, ...names: string[]])[]) =>
	suggestedPolicy(uses.map(([permission, ...names]) => ({ permission, names, hasMore: false }))).map(formatRule);

describe("the suggested policy", () => {
	it("has one rule for each of a few names, and one for many", () => {
		expect(suggested(["service:write", "web"], ["service:read", "web", "db"], ["node:read", "n1"])).toEqual([
			'service "web" { policy = "write" }',
			'service "db" { policy = "read" }',
			'node_prefix "" { policy = "read" }',
		]);
		expect(suggested(["service:read", "a", "b", "c", "d", "e", "f"])).toEqual([
			'service_prefix "" { policy = "read" }',
		]);
		expect(suggested(["operator:read", ""], ["operator:write", ""])).toEqual(['operator = "write"']);
	});

	it("replaces the keys in a directory with the directory itself", () => {
		expect(suggested(["key:read", "app/a", "app/b", "app/c", "app/d", "app/x/y", "other"])).toEqual([
			'key "other" { policy = "read" }',
			'key_prefix "app/" { policy = "read" }',
		]);
		expect(suggested(["key:write-prefix", "tmp/"], ["key:read", "tmp/a"])).toEqual([
			'key_prefix "tmp/" { policy = "write" }',
		]);
	});

	it("allows everything that was seen", () => {
		const name = fc.constantFrom(
			"",
			"a",
			"b",
			"a/",
			"a/b",
			"a/c",
			"a/d",
			"a/e",
			"a/b/c",
			"a/b/d",
			"a/b/e",
			"a/b/f",
			"b/c",
		);
		const use = fc.record({
			permission: fc.constantFrom(...permissionNames.keys()).filter((word) => !word.startsWith("acl")),
			names: fc.uniqueArray(name, { minLength: 1 }),
			hasMore: fc.boolean(),
		});
		fc.assert(
			fc.property(fc.uniqueArray(use, { selector: ({ permission }) => permission }), (uses) => {
				const text = suggestedPolicy(uses).map(formatRule).join("\n");
				const permissions = compilePermissions([parsePolicy(text, "")], "deny");
				for (const { permission: word, names } of uses) {
					const permission = permissionNames.get(word) as Permission;
					for (const each of names)
						expect([text, explainNeed(permissions, { permission, name: each }).allowed]).toEqual([text, true]);
				}
			}),
		);
	});
});

it("notes only what the default policy alone allows, for each token", () => {
	const permissions = compilePermissions([parsePolicy('key_prefix "a/" { policy = "read" }', "")], "allow");
	const log = new UseLog();
	const observe = createPermissionsObserver(log);
	const first = { accessorId: "1", permissions };
	const { permissions: observed } = observe(first);
	expect(observe(first).permissions).toBe(observed);
	expect(observe({ accessorId: "2", permissions }).permissions).not.toBe(observed);
	expect(observed.allows({ resource: "key", access: "read" }, "a/b")).toBe(true);
	expect(observed.allows({ resource: "key", access: "write" }, "a/b")).toBe(false);
	expect(observed.allows({ resource: "acl", access: "read" }, "")).toBe(false);
	expect(log.list()).toEqual([]);
	expect(observed.allows({ resource: "key", access: "write" }, "b")).toBe(true);
	expect(observed.allowsTree("c/")).toBe(true);

	const uses = [
		{ permission: "key:write", names: ["b"], hasMore: false, ages: [0] },
		{ permission: "key:write-prefix", names: ["c/"], hasMore: false, ages: [0] },
	];
	expect(log.list()).toEqual([{ accessorId: "1", address: "", uses }]);

	const other = new UseLog();
	other.merge(log.list());
	other.merge(log.list());
	expect([other.list(), other.version]).toEqual([log.list(), 2]);
});

it("remembers a limited number of names", () => {
	const log = new UseLog();
	for (let at = 0; at < 2_000; at++)
		log.record("1", { permission: { resource: "key", access: "read" }, name: `k${at}` });
	const [use] = log.list()[0]?.uses ?? [];
	expect([use?.names.length, use?.names.at(-1), use?.hasMore]).toEqual([1_000, "k1999", true]);
	expect(suggestedPolicy(use === undefined ? [] : [use]).map(formatRule)).toEqual([
		'key_prefix "" { policy = "read" }',
	]);
});
