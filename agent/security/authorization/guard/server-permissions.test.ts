import { describe, expect, it } from "vitest";
import type { Clock } from "../../../../lib/env/index.ts";
import { hurriedClock } from "../../../../lib/env/testing/hurried-clock.ts";
import { FakeClock } from "../../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { AclTables, AclTokenContent } from "../../../state/index.ts";
import { allowAll, anonymousToken, type DefaultPolicy } from "../../policy/index.ts";
import type { FoundPermissions } from "./found-permissions.ts";
import { createServerPermissions, type RemotePermissions } from "./server-permissions.ts";
import { newAclTables, token } from "./testing/acl-records.ts";

const keyRead = { resource: "key", access: "read" } as const;

interface Given {
	readonly defaultPolicy?: DefaultPolicy;
	readonly mayLackTokens?: () => boolean;
	readonly findRemote?: (secret: string) => RemotePermissions | Promise<RemotePermissions>;
}

function start({ defaultPolicy = "deny", ...given }: Given = {}, permissionsClock?: Clock) {
	const clock = new FakeClock();
	let tables = newAclTables();
	let hashed = 0;

	const permissions = createServerPermissions({
		...given,
		tables: () => tables,
		hash: (secret) => {
			hashed++;
			return `#${secret}`;
		},
		datacenter: "dc1",
		defaultPolicy,
		clock: permissionsClock ?? clock,
	});

	return {
		clock,
		permissions,
		/** Tokens in the tables are found immediately. */
		source: { getPermissions: (secret: string) => permissions.getPermissions(secret) as FoundPermissions },
		tables,
		hashed: () => hashed,
		replaceTables: (next: AclTables) => {
			tables = next;
		},
	};
}

const policy = (id: string, rules: string) => ({ id, name: id, description: "", rules, datacenters: [] });

describe("a token's permissions on a server", () => {
	it("are those at the end of the compilation of a large policy", async () => {
		const { permissions, tables } = start({}, hurriedClock(setImmediate));
		const rules = (name: string) =>
			Array.from({ length: 20_000 }, (_, at) => `key "${name}${at}" { policy = "read" }`).join("\n");
		tables.policies.set(1, policy("p", rules("a")));
		tables.tokens.set(2, token("t", { policies: ["p"] }), 0);

		const first = permissions.getPermissions("secret-t");
		expect(first).toBeInstanceOf(Promise);
		tables.policies.set(3, policy("p", rules("b")));

		const found = await first;
		expect(["a7", "b7"].map((key) => found.permissions.allows(keyRead, key))).toEqual([false, true]);
		tables.policies.set(4, policy("p", rules("c")));

		const second = permissions.getPermissions("secret-t");
		tables.tokens.delete(5, "t");
		await expect(second).rejects.toThrow("ACL not found");
	});

	it("cannot be checked if the tables may lack the token, which is still refused", () => {
		let mayLackTokens = true;
		const { source, tables } = start({ defaultPolicy: "allow", mayLackTokens: () => mayLackTokens });
		tables.tokens.set(1, token("t", {}), 0);
		const refusal = (message: RegExp) =>
			expect.objectContaining({ code: "ACL_NOT_FOUND", message: expect.stringMatching(message) });

		expect(source.getPermissions("secret-t").accessorId).toBe("t");
		expect(() => source.getPermissions("other")).toThrow(refusal(/^ACL not found: the token cannot be checked/));
		mayLackTokens = false;
		expect(() => source.getPermissions("other")).toThrow(refusal(/^ACL not found$/));
	});

	it("follow every change of its policies, roles and the token itself", () => {
		const { source, tables } = start();
		tables.policies.set(1, policy("p", 'key "a" { policy = "read" }'));
		tables.tokens.set(2, token("t", { policies: ["p"] }), 0);
		const mayRead = (key: string) => source.getPermissions("secret-t").permissions.allows(keyRead, key);
		expect(source.getPermissions("secret-t").accessorId).toBe("t");
		expect([mayRead("a"), mayRead("b")]).toEqual([true, false]);
		tables.policies.set(3, policy("p", 'key "b" { policy = "read" }'));
		expect([mayRead("a"), mayRead("b")]).toEqual([false, true]);
		tables.policies.delete(4, "p");
		expect([mayRead("a"), mayRead("b")]).toEqual([false, false]);
		tables.tokens.delete(5, "t");
		expect(() => source.getPermissions("secret-t")).toThrow("ACL not found");
	});

	it("end with the token's time", () => {
		const { source, tables, clock } = start();
		tables.tokens.set(1, token("t", { expiresMs: clock.nowMs() + 1000 }), 0);
		source.getPermissions("secret-t");
		clock.advance(999);
		source.getPermissions("secret-t");
		clock.advance(1);
		expect(() => source.getPermissions("secret-t")).toThrow("ACL not found");
	});

	it("are one object for tokens with the same policies", () => {
		const { source, tables } = start();
		tables.policies.set(1, policy("p", ""));
		for (const id of ["a", "b"]) tables.tokens.set(2, token(id, { policies: ["p"] }), 0);
		expect(source.getPermissions("secret-a").permissions).toBe(source.getPermissions("secret-b").permissions);
	});

	it("are looked up again after a snapshot has replaced the tables", () => {
		const { source, tables, replaceTables } = start();
		tables.tokens.set(1, token("t"), 0);
		source.getPermissions("secret-t");
		const restored = newAclTables();
		restored.tokens.set(1, token("other"), 0);
		replaceTables(restored);
		expect(() => source.getPermissions("secret-t")).toThrow("ACL not found");
		expect(source.getPermissions("secret-other").accessorId).toBe("other");
	});

	it("cost one hash", () => {
		const { source, tables, hashed } = start();
		tables.tokens.set(1, token("t"), 0);
		source.getPermissions("secret-t");
		const before = hashed();
		source.getPermissions("secret-t");
		expect(hashed()).toBe(before + 1);
	});
});

describe("requests without a token", () => {
	it.each(["deny", "allow"] as const)(
		"have the default policy (%s) before the anonymous token exists",
		(defaultPolicy) => {
			const { source } = start({ defaultPolicy });
			const { accessorId, permissions } = source.getPermissions("");
			expect(accessorId).toBe(anonymousToken.accessorId);
			expect(permissions.allows(keyRead, "a")).toBe(defaultPolicy === "allow");
		},
	);

	it("have the permissions of the anonymous token", () => {
		const { source, tables } = start();
		tables.policies.set(1, policy("p", 'key "a" { policy = "read" }'));
		const anonymous: Partial<AclTokenContent> = { secretId: anonymousToken.secretId, policies: ["p"] };
		tables.tokens.set(2, token(anonymousToken.accessorId, anonymous), 0);
		expect(source.getPermissions("").permissions.allows(keyRead, "a")).toBe(true);
	});

	it("cannot use the names of built-in permissions as secrets", () => {
		const { source } = start({ defaultPolicy: "allow" });
		for (const secret of ["allow", "deny", "manage"]) expect(() => source.getPermissions(secret)).toThrow("root ACL");
	});
});

describe("tokens of the primary datacenter", () => {
	const all: RemotePermissions = { accessorId: "far", permissions: allowAll, untilMs: 0 };

	function startWithPrimary() {
		const asked: string[] = [];
		let present: Error | undefined;
		const started = start({
			findRemote: async (secret) => {
				asked.push(secret);
				if (present !== undefined) throw present;
				return { ...all, untilMs: started.clock.nowMs() + 1000 };
			},
		});
		const fail = (error: Error) => {
			present = error;
		};
		return { ...started, asked, fail };
	}

	it("are looked up there once until their time is over", async () => {
		const { permissions, clock, asked, tables } = startWithPrimary();
		tables.tokens.set(1, token("t"), 0);
		expect(permissions.getPermissions("secret-t")).toMatchObject({ accessorId: "t" });
		expect(asked).toEqual([]);
		const found = await permissions.getPermissions("far");
		expect(found.accessorId).toBe("far");
		expect(permissions.getPermissions("far")).toBe(found);
		expect(permissions.isCurrent(found)).toBe(true);
		clock.advance(1000);
		expect(permissions.isCurrent(found)).toBe(false);
		await permissions.getPermissions("far");
		expect(asked).toEqual(["far", "far"]);
	});

	it("end a waiting request when they are deleted there, and not before", async () => {
		const { permissions, clock, fail } = startWithPrimary();
		const found = await permissions.getPermissions("far");
		let changes = 0;
		permissions.whenChanged("far", found, () => changes++);
		await clock.advanceAsync(5000);
		expect(changes).toBe(0);
		fail(new DiscoError("ACL_NOT_FOUND", "ACL not found"));
		await clock.advanceAsync(1000);
		expect(changes).toBe(1);
	});

	it("include the anonymous token, which may not exist yet", async () => {
		const { permissions } = startWithPrimary();
		expect((await permissions.getPermissions("")).accessorId).toBe("far");
		const other = startWithPrimary();
		other.fail(new DiscoError("ACL_NOT_FOUND", "ACL not found"));
		expect((await other.permissions.getPermissions("")).accessorId).toBe(anonymousToken.accessorId);
		await expect(other.permissions.getPermissions("far")).rejects.toThrow("ACL not found");
	});
});
