import { randomBytes } from "node:crypto";
import type { RuntimeConfig } from "../../../agent/config/index.ts";
import {
	changeIdentity,
	createSealKey,
	createSigner,
	type Founding,
	type Identity,
	writeIdentity,
} from "../../../agent/enrollment/identity/index.ts";
import { restoreCluster } from "../../../agent/runtime/index.ts";
import { uuid } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { createFirstServerIdentity, requireNewServer } from "./first-server.ts";
import {
	describeLostSecrets,
	type PreviousCluster,
	readBackup,
	readPreviousCluster,
	requireLostServers,
	requireUnusedNodeName,
} from "./previous-cluster.ts";

/** The options for starting a cluster from the data of another one. */
export const restoreFlags = {
	restore: { kind: "string", usage: "Start with the data from this snapshot or backup", placeholder: "file" },
	"restore-identity": {
		kind: "string",
		usage:
			"With -restore: a lost server's cluster/identity.json, which lets the existing clients rejoin automatically, or none (default: the backup's own)",
		placeholder: "file",
	},
	force: {
		kind: "bool",
		usage: "With an identity: continue even if a previous server can be reached, or secrets are lost",
	},
} as const;

/**
 * Writes the identity file of a new cluster's first server and, with `-restore`, its data. Does nothing if the data
 * directory already belongs to a cluster. An interrupted call can be repeated with the same options.
 */
export async function beginCluster(
	config: RuntimeConfig,
	values: {
		readonly restore?: string | undefined;
		readonly "restore-identity"?: string | undefined;
		readonly force?: boolean | undefined;
		readonly balancers?: boolean | undefined;
	},
	warn: (text: string) => void,
): Promise<void> {
	const { dataDir, identity: existing } = config;
	if (existing !== undefined && existing.founding?.isRestoring !== true) {
		if (values.restore !== undefined)
			warn(`-restore is ignored, because ${dataDir} already has a cluster; that is normal after a restart`);
		return;
	}

	const { restore: backup, "restore-identity": previousIdentity } = values;
	const routes = values.balancers === true ? { routesKey: createSealKey() } : {};

	if (backup === undefined) {
		if (previousIdentity !== undefined) throw new DiscoError("ARGUMENT_INVALID", "-restore-identity needs -restore");
		if (existing === undefined) await writeIdentity(dataDir, newCluster(config, routes));
		// The remaining case is an unfinished restore without `-restore`. The agent reports that when it fails to start.
		return;
	}

	const snapshot = await readBackup(backup);
	const previous = await readPreviousCluster(previousIdentity, snapshot);
	// With the lost cluster's CA and gossip key, that cluster's agents can rejoin.
	const keepsAgents = previous !== undefined;
	if (keepsAgents) requireUnusedNodeName(config.nodeName, snapshot);
	if (keepsAgents && values.force !== true) await requireLostServers(previous);

	const lostSecrets = keepsAgents && values.force !== true ? describeLostSecrets(snapshot, previous) : undefined;
	if (lostSecrets !== undefined)
		throw new DiscoError("IDENTITY_INVALID", `${lostSecrets}. To restore without them, use -force`);
	if (!keepsAgents && snapshot.records.some(({ kind, value }) => kind === "kv" && value.secret))
		warn("the snapshot's secret keys cannot be decrypted without -restore-identity");

	const identity = existing ?? newCluster(config, routes, previous, { isRestoring: true });
	if (existing === undefined) await writeIdentity(dataDir, identity);
	await restoreCluster(config, { snapshot, nodeId: identity.nodeId, keepsAgents });

	// The restore is complete, so remove the `isRestoring` marker.
	await changeIdentity(dataDir, ({ founding, ...others }) => {
		const { isRestoring: _, ...restored } = founding ?? { managementToken: "" };
		return { ...others, founding: restored };
	});
}

/**
 * Creates all keys and tokens of a new cluster. With `previous`, it reuses the CA and the gossip key of a lost cluster.
 */
function newCluster(
	config: RuntimeConfig,
	routes: Pick<Identity, "routesKey">,
	previous?: PreviousCluster,
	founding: Pick<Founding, "isRestoring"> = {},
): Identity {
	requireNewServer(config, "that was started without disco cluster init");
	// `servers` is dropped, because it lists the servers of the lost cluster.
	const { join, servers: _, ...clusterKeys } = previous ?? generateClusterKeys(config);
	const managementToken = uuid(nodeRandom);
	return {
		...createFirstServerIdentity(config, { ...routes, ...clusterKeys, founding: { managementToken, ...founding } }),
		join,
	};
}

/** Generates a new CA and gossip key. The result has the same shape as the data that a lost cluster provides. */
function generateClusterKeys({ datacenter, dns }: RuntimeConfig): PreviousCluster {
	const signer = createSigner(`disco ${datacenter}`, { nowMs: nodeClock.nowMs(), servers: {} });
	return {
		datacenter,
		domain: dns.domain,
		join: [],
		servers: [],
		signer,
		authorities: [signer.certificate],
		gossipKey: randomBytes(32).toString("base64"),
	};
}
