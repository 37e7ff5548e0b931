import { existsSync } from "node:fs";
import { join } from "node:path";
import type { RuntimeConfig } from "../../../agent/config/index.ts";
import { createFirstIdentity, type FirstServer, type Identity } from "../../../agent/enrollment/identity/index.ts";
import { uuid } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { requireNodeName } from "./agent-arguments.ts";

/** Creates the identity of a datacenter's first server from its configuration. */
export function createFirstServerIdentity(
	{ nodeName, nodeId, advertiseAddress }: RuntimeConfig,
	datacenter: Omit<FirstServer, "node" | "nodeId" | "addresses" | "nowMs">,
): Identity {
	const agent = { node: nodeName, nodeId: nodeId || uuid(nodeRandom), addresses: [advertiseAddress] };
	return createFirstIdentity({ ...datacenter, ...agent, nowMs: nodeClock.nowMs() });
}

/**
 * Fails with `CLUSTER_EXISTS` if the data directory contains a server's data, or with `ARGUMENT_INVALID` if the node
 * name cannot be used. `serverDescription` follows "a server" in the message, for example "of another cluster".
 */
export function requireNewServer({ dataDir, nodeName }: RuntimeConfig, serverDescription: string): void {
	if (existsSync(join(dataDir, "raft")))
		throw new DiscoError(
			"CLUSTER_EXISTS",
			`${dataDir} contains the data of a server ${serverDescription}; choose another directory with -data-dir`,
		);
	requireNodeName(nodeName);
}
