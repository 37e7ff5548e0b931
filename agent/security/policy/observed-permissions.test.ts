import { expect, it } from "vitest";
import { createPermissionsObserver } from "./observed-permissions.ts";
import { parsePolicy } from "./parse-policy.ts";
import { compilePermissions } from "./permissions.ts";
import { quoteHcl } from "./rule.ts";
import { UseLog } from "./use-log.ts";

const read = (resource: "key" | "acl") => ({ resource, access: "read" }) as const;

it("counts refusals and allows them, except those about access control", () => {
	const uses = new UseLog();
	const permissions = compilePermissions([parsePolicy('key_prefix "a/" { policy = "write" }', "a")], "deny");
	const counted = createPermissionsObserver(uses, true)({ accessorId: "id", permissions }).permissions;
	expect(counted.allows(read("key"), "a/1")).toBe(true);
	expect(uses.list()).toEqual([]);
	expect(counted.allows(read("key"), "b")).toBe(true);
	expect(counted.allowsTree("c/")).toBe(true);
	expect(counted.allows(read("acl"), "")).toBe(false);
	expect(uses.list()).toMatchObject([
		{ accessorId: "id", uses: [{ permission: "key:read", names: ["b"] }, { names: ["c/"] }] },
	]);
});

it("without counting, denies what the permissions deny", () => {
	const uses = new UseLog();
	const found = createPermissionsObserver(uses)({ accessorId: "id", permissions: compilePermissions([], "deny") });
	expect(found.permissions.allows(read("key"), "b")).toBe(false);
	expect(uses.list()).toEqual([]);
});

it("counts for each address, also lists that all of them may read", () => {
	let address = "10.0.0.1";
	const uses = new UseLog(() => address);
	const observe = createPermissionsObserver(uses, true);
	const found = { accessorId: "id", permissions: compilePermissions([], "deny") };
	const { permissions } = observe(found);
	permissions.allows(read("key"), "a");
	address = "10.0.0.2";

	// A new object is needed, because lists are filtered only once per permissions object.
	expect(observe(found).permissions).not.toBe(permissions);
	observe(found).permissions.allows(read("key"), "b");

	const other = new UseLog();
	other.merge(uses.list());
	expect(other.list()).toEqual([
		{
			accessorId: "id",
			address: "10.0.0.1",
			uses: [{ permission: "key:read", names: ["a"], hasMore: false, ages: [0] }],
		},
		{
			accessorId: "id",
			address: "10.0.0.2",
			uses: [{ permission: "key:read", names: ["b"], hasMore: false, ages: [0] }],
		},
	]);
});

it("records a use again after a minute, even if the response was shared", () => {
	let nowMs = 0;
	const uses = new UseLog(undefined, () => nowMs);
	const observe = createPermissionsObserver(uses, true);
	const found = { accessorId: "id", permissions: compilePermissions([], "deny") };
	const { permissions } = observe(found);
	permissions.allows(read("key"), "a");
	permissions.allows(read("key"), "b");
	nowMs = 59_999;

	expect(observe(found).permissions).toBe(permissions);
	nowMs = 60_000;
	expect(observe(found).permissions).not.toBe(permissions);

	observe(found).permissions.allows(read("key"), "a");
	nowMs = 70_000;
	expect(uses.list()[0]?.uses).toEqual([{ permission: "key:read", names: ["b", "a"], hasMore: false, ages: [70, 10] }]);

	const leader = new UseLog(undefined, () => nowMs);
	leader.merge(uses.list());
	nowMs = 80_000;
	leader.merge([
		{ accessorId: "id", address: "", uses: [{ permission: "key:read", names: ["b"], hasMore: false, ages: [90] }] },
	]);

	expect(leader.list()[0]?.uses[0]?.ages).toEqual([80, 20]);
});

it("counting the uses of permissions allows nothing more", () => {
	const permissions = compilePermissions([], "deny");
	const observed = createPermissionsObserver(new UseLog())({ accessorId: "a", permissions });
	expect(observed.permissions.allowsTree("")).toBe(false);
});

it("a name cannot end the quotes of a rule", () => {
	expect(quoteHcl('a" \\')).toBe('"a\\" \\\\"');
});
