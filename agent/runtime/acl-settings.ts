import { join } from "node:path";
import type { Disk } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import { decodeLossy } from "../../lib/text/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { AclEndpoints } from "../endpoints/index.ts";
import { selectorFilter } from "../http/index.ts";
import type { AclSettings, ResetFile } from "../security/authorization/index.ts";
import { type StateStore, WatchSet } from "../state/index.ts";

/**
 * Returns a server's ACL settings, or undefined while ACLs are disabled. There is one exception: a cluster that is
 * being secured (its servers have an identity) has settings before ACLs are enabled, because its tokens are created
 * before they are enforced.
 */
export function aclSettings(
	config: RuntimeConfig,
	{
		logger,
		replicationToken,
		getAclEndpoints,
	}: {
		readonly logger: Logger;
		readonly replicationToken: () => string;
		readonly getAclEndpoints: (datacenter: string) => AclEndpoints;
	},
): AclSettings | undefined {
	const { enabled, defaultPolicy, downPolicy, tokens } = config.acl;
	const { identity } = config;
	if (!enabled && identity === undefined) return undefined;

	const { datacenter, primaryDatacenter: primary } = config;
	const foundingToken = identity?.founding?.managementToken;
	const initialManagement = tokens.initialManagement || foundingToken || "";
	return {
		defaultPolicy,
		downPolicy,
		initialManagement,
		createsInitialManagementOnce: initialManagement === foundingToken,
		hasReadOnlyPolicy: !config.compat,
		allowsAnyAudience: config.compat,
		resetFile: createResetFile(config.dataDir, nodeDisk, logger),
		selectorFilter,
		// Only a secondary datacenter has a primary to replicate from.
		...(primary === datacenter
			? {}
			: {
					primary: {
						name: primary,
						endpoints: () => getAclEndpoints(primary),
						token: replicationToken,
						replicatesTokens: config.acl.tokenReplication,
					},
				}),
	};
}

/**
 * Resolves when this server has stored the policies, roles and tokens up to an index. Pass 1 to wait for the initial
 * ones, which the first leader creates; until then, every token is unknown.
 */
export async function waitForAclIndex(store: StateStore, index: number): Promise<void> {
	for (;;) {
		const watchSet = new WatchSet();
		const { acl } = store;
		// These lookups only add the tables to the watch set.
		for (const table of [acl.policies, acl.roles, acl.tokens]) table.get("", watchSet);
		if (acl.index >= index) return;
		await new Promise<void>((resolve) => void watchSet.wait(resolve));
	}
}

/**
 * Gives access to the file `acl-bootstrap-reset` in the data directory, in which an operator writes a reset index to
 * allow another ACL bootstrap. `read` returns that index, or 0 if the file is missing or invalid, or if there is no
 * data directory.
 */
function createResetFile(dir: string, disk: Disk, logger: Logger): ResetFile {
	const path = join(dir, "acl-bootstrap-reset");
	return {
		async read() {
			if (dir === "") return 0;

			try {
				const content = await disk.read(path);
				if (content === undefined) return 0;

				const index = /^\s*(\d{1,15})\b/.exec(decodeLossy(content))?.[1];
				if (index !== undefined) return Number(index);
				logger.error(
					"acl-bootstrap-reset does not contain a reset index; use the index from the rejected bootstrap request",
					{
						path,
					},
				);
			} catch (error) {
				logger.error("failed to read the ACL bootstrap reset file", { path, error: errorMessage(error) });
			}
			return 0;
		},
		remove: () => disk.remove(path),
	};
}
