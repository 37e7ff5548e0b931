import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { PermissionsCache } from "../../security/policy/index.ts";
import { Journal } from "../journal.ts";
import { WatchSet } from "../watch-set.ts";
import { Watches } from "../watches.ts";
import type {
	AclAuthMethodContent,
	AclBindingRuleContent,
	AclPolicyContent,
	AclRoleContent,
	AclTokenContent,
} from "./records.ts";
import { AclTables } from "./tables.ts";

const grants = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

function policy(id: string, name: string): AclPolicyContent {
	return { id, name, description: "", rules: "", datacenters: [] };
}

function role(id: string, name: string, fields: Partial<AclRoleContent> = {}): AclRoleContent {
	return { id, name, description: "", ...grants, ...fields };
}

function token(accessorId: string, fields: Partial<AclTokenContent> = {}): AclTokenContent {
	return {
		accessorId,
		secretId: `secret of ${accessorId}`,
		name: "",
		description: "",
		roles: [],
		local: false,
		authMethod: "",
		createdMs: 0,
		...grants,
		...fields,
	};
}

function authMethod(name: string): AclAuthMethodContent {
	const texts = { type: "jwt", displayName: "", description: "", tokenLocality: "local" };
	return { name, ...texts, maxTokenTtlMs: 0, config: {} };
}

function bindingRule(id: string, method: string): AclBindingRuleContent {
	const binding = { bindType: "service", bindName: "web", bindVariable: "" };
	return { id, authMethod: method, description: "", selector: "", ...binding };
}

function newTables() {
	const journal = new Journal();
	const watches = new Watches((slice) => slice());
	// The tables only need a hash function without collisions.
	const tables = new AclTables(watches, journal, (secret) => `#${secret}`);
	return { tables, journal };
}

describe("policies and roles", () => {
	it("are found by ID and name, without regard to case", () => {
		const { tables } = newTables();
		tables.policies.set(5, policy("AB", "Web"));
		expect(tables.policies.get("ab")).toMatchObject({
			index: 5,
			value: { name: "Web", createIndex: 5, modifyIndex: 5 },
		});
		expect(tables.policies.named("WEB").value?.id).toBe("AB");
		expect(tables.policies.named("db").value).toBeUndefined();
	});

	it("can be renamed, but not to a name that is taken", () => {
		const { tables } = newTables();
		tables.roles.set(1, role("1", "web"));
		tables.roles.set(2, role("2", "db"));
		expect(() => tables.roles.set(3, role("1", "DB"))).toThrow('A role with name "DB" already exists');
		tables.roles.set(4, role("1", "a"));
		expect(tables.roles.list().value.map(({ id, name }) => [id, name])).toEqual([
			["1", "a"],
			["2", "db"],
		]);
		expect(tables.roles.named("web").value).toBeUndefined();
		expect(tables.roles.get("1").value).toMatchObject({ createIndex: 1, modifyIndex: 4 });
		tables.roles.set(5, role("3", "web"));
		expect(tables.roles.named("web").value?.id).toBe("3");
	});

	it("wake those who wait for them", () => {
		const { tables } = newTables();
		const watchSet = new WatchSet();
		tables.policies.list(watchSet);
		let woken = 0;
		watchSet.wait(() => woken++);
		tables.roles.set(1, role("1", "web"));
		expect(woken).toBe(0);
		tables.policies.set(2, policy("1", "web"));
		expect(woken).toBe(1);
	});
});

describe("tokens", () => {
	it("are found by accessor ID and by secret", () => {
		const { tables } = newTables();
		expect(tables.tokens.set(3, token("A"), 0)).toBe(true);
		expect(tables.tokens.get("a").value?.accessorId).toBe("A");
		expect(tables.tokens.withSecret("secret of A").value?.accessorId).toBe("A");
		expect(tables.tokens.withSecret("secret of a").value).toBeUndefined();
		tables.tokens.delete(4, "A");
		expect(tables.tokens.withSecret("secret of A").value).toBeUndefined();
		expect(tables.tokens.list()).toEqual({ index: 4, value: [] });
	});

	it("are changed only if no other writer has changed or deleted them", () => {
		const { tables } = newTables();
		tables.tokens.set(1, token("a"), 0);
		expect(tables.tokens.set(2, token("a", { description: "x" }), 0)).toBe(false);
		expect(tables.tokens.set(3, token("a", { description: "y" }), 1)).toBe(true);
		expect(tables.tokens.set(4, token("a", { description: "z" }), 1)).toBe(false);
		expect(tables.tokens.get("a").value).toMatchObject({ description: "y", createIndex: 1, modifyIndex: 3 });
		tables.tokens.delete(5, "a");
		expect(tables.tokens.set(6, token("a"), 3)).toBe(false);
		expect(tables.tokens.get("a").value).toBeUndefined();
	});

	it("keep their secret, which no other token may have", () => {
		const { tables } = newTables();
		tables.tokens.set(1, token("a"), 0);
		const other = token("b", { secretId: "secret of a" });
		expect(() => tables.tokens.set(2, other, 0)).toThrow("SecretID is used by another token");
		expect(() => tables.tokens.set(2, token("a", { secretId: "new" }), 1)).toThrow("cannot change");
		try {
			tables.tokens.set(2, other, 0);
		} catch (error) {
			expect(String(error)).not.toContain("secret of a");
		}
	});

	it("expire in the order of their times", () => {
		const { tables } = newTables();
		for (const [id, expiresMs] of [
			["a", 3_000],
			["b", 900],
			["c", 20_000],
			["d", 900],
		] as const) {
			tables.tokens.set(1, token(id, { expiresMs }), 0);
		}

		tables.tokens.set(1, token("e"), 0);
		const expired = (nowMs: number, countMax = 10) =>
			tables.tokens.expired(nowMs, countMax).map((each) => each.accessorId);
		expect(expired(899)).toEqual([]);
		expect(expired(3_000)).toEqual(["b", "d", "a"]);
		expect(expired(99_000, 2)).toEqual(["b", "d"]);

		tables.tokens.delete(2, "b");
		tables.tokens.set(3, token("d", { expiresMs: 50_000 }), 1);
		expect(expired(20_000)).toEqual(["a", "c"]);
	});
});

describe("a token's permissions", () => {
	it("are those of its own policies and of its roles, without what was deleted", () => {
		const { tables } = newTables();
		for (const id of ["p1", "p2", "p3"]) tables.policies.set(1, policy(id, id));
		const service = { service: "web", datacenters: [] };
		const node = { node: "n1", datacenter: "dc1" };
		tables.roles.set(2, role("r1", "r1", { policies: ["p1", "p2"], serviceIdentities: [service] }));
		tables.roles.set(2, role("r2", "r2", { policies: ["p3"] }));
		tables.tokens.set(
			3,
			token("a", { policies: ["p1", "gone"], roles: ["r1", "r2", "gone"], nodeIdentities: [node] }),
			0,
		);

		const resolved = () => {
			const found = tables.tokens.get("a").value;
			if (found === undefined) throw new Error("no token");
			const { policies, ...identities } = tables.resolve(found);
			return { policies: policies.map(({ id }) => id), ...identities };
		};

		const identities = { serviceIdentities: [service], nodeIdentities: [node], templatedPolicies: [] };
		expect(resolved()).toEqual({ policies: ["p1", "p2", "p3"], ...identities });
		tables.policies.delete(4, "p2");
		tables.roles.delete(5, "r2");
		expect(resolved()).toEqual({ policies: ["p1"], ...identities });
	});
});

it("a token's grants compile into its permissions", () => {
	const { tables } = newTables();
	tables.policies.set(1, { ...policy("p", "app"), rules: 'key_prefix "app/" { policy = "write" }' });
	tables.roles.set(1, role("r", "web", { policies: ["p"], serviceIdentities: [{ service: "web", datacenters: [] }] }));
	tables.tokens.set(1, token("a", { roles: ["r"] }), 0);
	const found = tables.tokens.withSecret("secret of a").value;
	if (found === undefined) throw new Error("no token");
	const permissions = new PermissionsCache({ datacenter: "dc1", defaultPolicy: "deny", countMax: 10 }).getPermissions(
		tables.resolve(found),
	);
	expect(permissions.allows({ resource: "key", access: "write" }, "app/a")).toBe(true);
	expect(permissions.allows({ resource: "service", access: "write" }, "web")).toBe(true);
	expect(permissions.allows({ resource: "service", access: "write" }, "db")).toBe(false);
});

describe("bootstrap", () => {
	it("works once, and again with the index of the last time", () => {
		const { tables } = newTables();
		tables.bootstrap(7, token("a"), 0);
		expect(() => tables.bootstrap(8, token("b"), 0)).toThrow("ACL bootstrap no longer allowed (reset index: 7)");
		expect(() => tables.bootstrap(8, token("b"), 6)).toThrow("Invalid ACL bootstrap reset index");
		tables.bootstrap(9, token("b"), 7);
		expect(tables.bootstrapIndex).toBe(9);
		expect(tables.tokens.list().value.map(({ accessorId }) => accessorId)).toEqual(["a", "b"]);
	});
});

describe("transactions and snapshots", () => {
	it("take everything back if a transaction fails", () => {
		const { tables, journal } = newTables();
		tables.policies.set(1, policy("p", "old"));
		tables.tokens.set(1, token("a", { expiresMs: 5 }), 0);
		journal.begin();
		tables.policies.set(2, policy("p", "new"));
		tables.tokens.delete(2, "a");
		tables.bootstrap(2, token("b"), 0);
		journal.rollback();

		expect(tables.policies.named("old").value?.id).toBe("p");
		expect(tables.policies.named("new").value).toBeUndefined();
		expect(tables.tokens.withSecret("secret of a").value?.accessorId).toBe("a");
		expect(tables.tokens.expired(5, 1)).toHaveLength(1);
		expect(tables.tokens.get("b").value).toBeUndefined();
		expect(tables.bootstrapIndex).toBe(0);
	});

	it("restore what was saved", () => {
		const { tables } = newTables();
		tables.policies.set(1, policy("p", "web"));
		tables.roles.set(2, role("r", "web", { policies: ["p"] }));
		tables.bootstrap(3, token("a", { roles: ["r"], expiresMs: 5 }), 0);
		tables.authMethods.set(4, authMethod("ci"));
		tables.bindingRules.set(5, bindingRule("b", "ci"));

		const { tables: restored } = newTables();
		for (const record of tables.snapshot()) restored.load(record);
		for (const table of ["policies", "roles", "tokens", "authMethods", "bindingRules"] as const)
			expect(restored[table].list()).toEqual(tables[table].list());

		const found = restored.tokens.withSecret("secret of a").value;
		expect(found === undefined ? [] : restored.resolve(found).policies.map(({ name }) => name)).toEqual(["web"]);
		expect(restored.tokens.expired(5, 1)).toHaveLength(1);
		expect(() => restored.bootstrap(6, token("b"), 0)).toThrow("reset index: 3");
	});

	it("have no records if nothing was ever written", () => {
		expect([...newTables().tables.snapshot()]).toEqual([]);
	});
});

describe("auth methods", () => {
	it("take their binding rules and the tokens of their logins with them", () => {
		const { tables } = newTables();
		tables.authMethods.set(1, authMethod("CI"));
		tables.authMethods.set(1, authMethod("other"));
		tables.bindingRules.set(2, bindingRule("1", "ci"));
		tables.bindingRules.set(2, bindingRule("2", "other"));
		tables.tokens.set(3, token("a", { authMethod: "CI" }), 0);
		tables.tokens.set(3, token("b", { authMethod: "other" }), 0);
		tables.tokens.set(3, token("c"), 0);
		expect(tables.bindingRules.forAuthMethod("CI").value.map(({ id }) => id)).toEqual(["1"]);
		tables.apply(4, { kind: "auth-method-delete", name: "ci" });
		expect(tables.authMethods.list().value.map(({ name }) => name)).toEqual(["other"]);
		expect(tables.bindingRules.list().value.map(({ id }) => id)).toEqual(["2"]);
		expect(tables.tokens.list().value.map(({ accessorId }) => accessorId)).toEqual(["b", "c"]);
	});
});

it("tokens are found by secret and expiry after any changes", () => {
	const id = fc.constantFrom("a", "b", "c");
	const change = fc.oneof(
		fc.record({
			accessorId: id,
			secretId: fc.constantFrom("x", "y", "z"),
			expiresMs: fc.option(fc.nat(9), { nil: undefined }),
		}),
		id,
	);
	fc.assert(
		fc.property(
			fc.array(fc.record({ changes: fc.array(change, { maxLength: 4 }), succeeds: fc.boolean() })),
			(steps) => {
				const { tables, journal } = newTables();
				let model = new Map<string, { readonly secretId: string; readonly expiresMs: number | undefined }>();
				let index = 0;

				for (const { changes, succeeds } of steps) {
					const before = new Map(model);
					journal.begin();
					for (const each of changes) {
						index++;
						if (typeof each === "string") {
							tables.tokens.delete(index, each);
							model.delete(each);
							continue;
						}
						const { accessorId, secretId, expiresMs } = each;
						const previous = model.get(accessorId);
						const isRefused =
							previous === undefined
								? [...model.values()].some((other) => other.secretId === secretId)
								: previous.secretId !== secretId;
						const set = () =>
							tables.tokens.set(
								index,
								token(accessorId, { secretId, ...(expiresMs === undefined ? {} : { expiresMs }) }),
								tables.tokens.get(accessorId).value?.modifyIndex ?? 0,
							);
						if (isRefused) expect(set).toThrow("SecretID");
						else {
							set();
							model.set(accessorId, { secretId, expiresMs });
						}
					}
					if (succeeds) journal.commit();
					else {
						journal.rollback();
						model = before;
					}
					const tokens = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
					for (const secretId of ["x", "y", "z"]) {
						const holder = tokens.find(([, each]) => each.secretId === secretId)?.[0];
						expect(tables.tokens.withSecret(secretId).value?.accessorId).toBe(holder);
					}
					const expired = tokens.filter(([, { expiresMs }]) => expiresMs !== undefined && expiresMs <= 5);
					const found = tables.tokens.expired(5, 10).map(({ accessorId }) => accessorId);
					expect(found.sort()).toEqual(expired.map(([accessorId]) => accessorId));
				}
			},
		),
		{ numRuns: 500 },
	);
});
