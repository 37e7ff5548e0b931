import type { MaybePromise } from "../../../lib/async/in-slices.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { AclEndpoints, AclExpandedToken } from "../../endpoints/index.ts";
import type { AclTables } from "../../state/index.ts";
import type { RemotePermissions } from "../authorization/index.ts";
import type { Granted } from "../policy/index.ts";
import { createClientPermissions } from "./client-permissions.ts";

const fromThisServer = { datacenter: "", consistency: "stale", minIndex: 0, maxWaitMs: 0 } as const;

/**
 * Resolves the permissions of global tokens on a server that does not replicate them from the primary datacenter. The
 * `acl` endpoints fetch each token from the primary. Policies and roles come from this server's replicas, so changes to
 * them apply as soon as they are replicated.
 */
export function primaryPermissions({
	config,
	acl,
	tables,
	...parts
}: {
	readonly config: RuntimeConfig;
	readonly acl: AclEndpoints;
	readonly tables: () => AclTables;
	readonly clock: Clock;
	readonly logger: Logger;
}): (secret: string) => MaybePromise<RemotePermissions> {
	const source = createClientPermissions({
		...parts,
		config: config.acl,
		datacenter: config.datacenter,
		readToken: async (token) => (await acl.expandedToken(undefined, { ...fromThisServer, token })).value,
		replicatedGrants: (response) => resolveFromReplicas(tables(), response),
	});
	return (secret) => source.getPermissions(secret);
}

/**
 * Returns what a token grants according to this server's tables, or undefined if one of its policies or roles has not
 * been replicated yet.
 */
function resolveFromReplicas(tables: AclTables, { token, policies }: AclExpandedToken): Granted | undefined {
	const toIds = (links: readonly { readonly id: string }[]) => links.map(({ id }) => id);
	// Skip the policies that are generated from identities and templates. They are not stored in any table, so their
	// index is 0.
	const stored = policies.filter(({ createIndex }) => createIndex > 0);
	const content = { ...token, policies: toIds(token.policies), roles: toIds(token.roles) };

	const isReplicated =
		[...content.policies, ...toIds(stored)].every((id) => tables.policies.get(id).value !== undefined) &&
		content.roles.every((id) => tables.roles.get(id).value !== undefined);
	return isReplicated ? tables.resolve(content) : undefined;
}
