import { describe, expect, it } from "vitest";
import { FakeClock, settle } from "../../../lib/env/testing/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { createLogger } from "../../../lib/log/index.ts";
import type { AclConfig, DownPolicy } from "../../config/index.ts";
import type { AclExpandedToken } from "../../endpoints/index.ts";
import { type ClientPermissionsOptions, createClientPermissions } from "./client-permissions.ts";
import { withRecoveryToken } from "./recovery-token.ts";

const ttlMs = 30_000;

interface Server {
	/** The rules of each token, keyed by its secret. */
	readonly tokens: Map<string, string>;
	/** The error that every call fails with. */
	error: DiscoError | undefined;
	calls: number;
	expiresMs?: number;
}

function response(secret: string, rules: string, expiresMs?: number): AclExpandedToken {
	const grants = { serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
	return {
		token: { accessorId: `accessor-${secret}`, policies: [], roles: [], ...grants, ...(expiresMs && { expiresMs }) },
		policies: [{ id: "p", name: "p", description: "", rules, datacenters: [], createIndex: 1, modifyIndex: 1 }],
		roles: [],
		defaultPolicy: "deny",
		downPolicy: "",
	} as unknown as AclExpandedToken;
}

function setUp(
	downPolicy: DownPolicy,
	given: Partial<AclConfig> = {},
	copies: Pick<ClientPermissionsOptions, "replicatedGrants"> = {},
) {
	const clock = new FakeClock();
	const lines: string[] = [];
	const server: Server = { tokens: new Map([["s", 'key "a" { policy = "read" }']]), error: undefined, calls: 0 };
	const config = {
		defaultPolicy: "deny",
		downPolicy,
		tokenTtlMs: ttlMs,
		policyTtlMs: ttlMs,
		roleTtlMs: ttlMs,
		...given,
	};

	const permissions = createClientPermissions({
		...copies,
		config: config as AclConfig,
		datacenter: "dc1",
		readToken: async (secret) => {
			server.calls++;
			if (server.error !== undefined) throw server.error;
			const rules = server.tokens.get(secret);
			return rules === undefined ? undefined : response(secret, rules, server.expiresMs);
		},
		clock,
		logger: createLogger({ level: "trace", clock, write: (line) => lines.push(line) }),
	});

	/** Returns what the token may do with the keys `a` and `b`, or the error. */
	const ask = async (secret = "s") => {
		try {
			const found = await permissions.getPermissions(secret);
			return ["a", "b"].filter((key) => found.permissions.allows({ resource: "key", access: "read" }, key)).join();
		} catch (error) {
			return errorMessage(error);
		}
	};

	return { clock, server, permissions, ask, lines };
}

const down = new DiscoError("NO_LEADER", "no leader", { retryable: true });

describe("a token's permissions on a client agent", () => {
	it("are asked for once within their time, also by simultaneous requests", async () => {
		const { clock, server, ask } = setUp("extend-cache");
		expect(await Promise.all([ask(), ask(), ask()])).toEqual(["a", "a", "a"]);
		server.tokens.set("s", 'key "b" { policy = "read" }');
		clock.advance(ttlMs - 1);
		expect([await ask(), server.calls]).toEqual(["a", 1]);
		clock.advance(1);
		expect([await ask(), server.calls]).toEqual(["b", 2]);
	});

	it("follow the servers if this machine's clock is ahead, so that a valid token seems to have expired", async () => {
		const { clock, server, ask } = setUp("extend-cache");
		server.expiresMs = clock.nowMs() - 3_600_000;
		expect([await ask(), await ask(), server.calls]).toEqual(["a", "a", 1]);
		clock.advance(1_000);
		server.tokens.delete("s");
		expect(await ask()).toBe("ACL not found");
	});

	it("have the shortest time that concerns the token", async () => {
		const { clock, server, ask } = setUp("extend-cache", { policyTtlMs: 1_000, roleTtlMs: 1 });
		await ask();
		clock.advance(999);
		await ask();
		expect(server.calls).toBe(1);
		clock.advance(1);
		await ask();
		expect(server.calls).toBe(2);
	});

	it("end when a server says that the token does not exist, and a new token works immediately", async () => {
		const { clock, server, ask } = setUp("extend-cache");
		expect(await ask("new")).toBe("ACL not found");
		server.tokens.set("new", 'key "b" { policy = "read" }');
		expect(await ask("new")).toBe("b");
		server.tokens.delete("new");
		clock.advance(ttlMs);
		expect(await ask("new")).toBe("ACL not found");
	});

	it("are unrestricted while ACLs are off on the servers, and the log says so", async () => {
		const { clock, server, ask, lines } = setUp("deny");
		server.error = new DiscoError("ACL_OFF", "ACL support disabled");
		expect(await ask()).toBe("a,b");
		server.error = undefined;
		expect(await ask()).toBe("a,b");
		clock.advance(ttlMs);
		expect(await ask()).toBe("a");
		expect(lines.join("")).toContain("ACLs are off on the servers");
	});
});

describe("without a server", () => {
	it.each([
		["extend-cache", "a", ""],
		["async-cache", "a", ""],
		["deny", "", ""],
		["allow", "a,b", "a,b"],
	] as const)("%s decides about known and unknown tokens", async (policy, known, unknown) => {
		const { clock, server, ask, lines } = setUp(policy);
		await ask();
		server.error = down;
		clock.advance(ttlMs);
		expect(await ask()).toBe(known);

		await settle();
		// The permissions stay the same, however long the outage lasts.
		clock.advance(ttlMs * 100);
		expect(await ask()).toBe(known);
		expect(await ask("other")).toBe(unknown);

		server.error = undefined;
		clock.advance(ttlMs);
		await ask();
		await settle();
		expect(await ask()).toBe("a");
		expect(lines.join("")).toContain("failed to resolve a token on a server");
		expect(lines.join("")).not.toContain("other");
	});

	it("extend-cache gives unknown tokens the default policy", async () => {
		const { server, ask } = setUp("extend-cache", { defaultPolicy: "allow" });
		server.error = down;
		expect(await ask()).toBe("a,b");
	});

	it("the recovery token still manages this agent, and only this agent", async () => {
		const { permissions, server } = setUp("deny");
		server.error = down;
		const source = withRecoveryToken(permissions, { isRecovery: (secret) => secret === "r" }, "n1");
		const { accessorId, permissions: found } = await source.getPermissions("r");
		expect(accessorId).toBe("agent-recovery:n1");
		expect(found.allows({ resource: "agent", access: "write" }, "n1")).toBe(true);
		expect(found.allows({ resource: "agent", access: "write" }, "n2")).toBe(false);
		expect(found.allows({ resource: "node", access: "read" }, "n2")).toBe(true);
		expect(found.allows({ resource: "service", access: "read" }, "web")).toBe(false);
		expect(server.calls).toBe(0);
	});
});

it("async-cache returns before it contacts a server", async () => {
	const { clock, server, ask } = setUp("async-cache");
	await ask();
	server.tokens.set("s", 'key "b" { policy = "read" }');
	clock.advance(ttlMs);
	expect(await ask()).toBe("a");
	await settle();
	expect(await ask()).toBe("b");
});

it("never treats a policy that it cannot read as an outage", async () => {
	const { server, ask } = setUp("allow");
	server.tokens.set("s", "key {");
	expect(await ask()).not.toBe("a,b");
});

describe("a server that asks the primary datacenter", () => {
	it("uses its own copies of policies, and asks again while one is missing", async () => {
		let rules: string | undefined;
		const grants = { serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
		const { server, ask } = setUp(
			"deny",
			{},
			{
				replicatedGrants: () =>
					rules === undefined ? undefined : { ...grants, policies: [{ name: "p", rules, datacenters: [] }] },
			},
		);

		expect([await ask(), await ask(), server.calls]).toEqual(["a", "a", 2]);
		rules = 'key "b" { policy = "read" }';
		expect([await ask(), server.calls]).toEqual(["b", 2]);

		rules = 'key_prefix "" { policy = "read" }';
		expect([await ask(), server.calls]).toEqual(["a,b", 2]);
	});

	it("does not allow everything because ACLs are off there", async () => {
		const { server, ask } = setUp("extend-cache", {}, { replicatedGrants: () => undefined });
		server.error = new DiscoError("ACL_OFF", "ACL support disabled");
		expect(await ask()).toBe("");
	});
});
