import { FakeClock } from "../../../../../lib/env/testing/index.ts";
import { startServer } from "../../../../datacenter/testing/test-server.ts";
import type { AclPolicyInput, AclRoleInput, AclTokenInput } from "../../../../endpoints/acl-endpoints.ts";
import type { ServerPool } from "../../../../endpoints/server-pool.ts";
import type { AclSettings } from "../index.ts";

/** The secret of the management token that test servers start with. */
export const initialManagement = "11111111-1111-1111-1111-111111111111";
/** A well-formed ID that no record has. */
export const unknownId = "9c1bb9d7-29b4-4cf1-92f4-5b2eb1d0a1b5";

const noIdentities = { serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

/** Returns the input for creating a policy. `role` and `token` do the same for roles and tokens. */
export function policy(name: string, fields: Partial<AclPolicyInput> = {}): AclPolicyInput {
	return { id: "", name, description: "", rules: "", datacenters: [], ...fields };
}

export function role(name: string, fields: Partial<AclRoleInput> = {}): AclRoleInput {
	return { id: "", name, description: "", policies: [], ...noIdentities, ...fields };
}

export function token(fields: Partial<AclTokenInput> = {}): AclTokenInput {
	const texts = { accessorId: "", secretId: "", name: "", description: "" };
	return { ...texts, policies: [], roles: [], local: false, ...noIdentities, ...fields };
}

const emptyPool: ServerPool = {
	servers: () => [],
	changeIndex: () => 0,
	health: () => [],
	remove: async () => undefined,
	transferLeadership: async () => undefined,
};

/**
 * Returns ACL settings for tests. The bootstrap reset file always reads as absent, so ACLs can be bootstrapped only
 * once.
 */
export function aclTestSettings(settings: Partial<AclSettings> = {}): AclSettings {
	return {
		defaultPolicy: "deny",
		downPolicy: "extend-cache",
		initialManagement,
		hasReadOnlyPolicy: true,
		resetFile: { read: async () => 0, remove: async () => undefined },
		selectorFilter: () => () => true,
		...settings,
	};
}

/** Starts an in-memory server with ACLs, and waits until it has created the built-in policies and tokens. */
export async function startAclServer(
	settings: Partial<AclSettings> = {},
	pool: Partial<ServerPool> = {},
	{ fakeClock: clock = new FakeClock(), ...options }: NonNullable<Parameters<typeof startServer>[0]> = {},
) {
	let resetIndex = 0;
	const resetFile = {
		read: async () => resetIndex,
		remove: async () => {
			resetIndex = 0;
		},
	};

	const server = await startServer({
		...options,
		fakeClock: clock,
		serverPool: { ...emptyPool, ...pool },
		acl: aclTestSettings({ resetFile, ...settings }),
	});
	await clock.advanceAsync(0);

	return {
		...server,
		acl: server.endpoints.acl,
		/** Simulates writing `index` to the bootstrap reset file, which allows ACLs to be bootstrapped again. */
		allowBootstrap(index: number) {
			resetIndex = index;
		},
	};
}
