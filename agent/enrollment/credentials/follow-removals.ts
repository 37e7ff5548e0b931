import { join } from "node:path";
import { nodeDisk } from "../../../lib/node/index.ts";
import type { LanPool } from "../../gossip/pool/index.ts";
import { callServer, methods } from "../../rpc/index.ts";
import type { StateStore } from "../../state/index.ts";
import type { EnrolledAgent } from "./dependencies.ts";
import { createRevocationCheck } from "./enrollment.ts";
import { hashRemovedIds, openRemovedElsewhere, removedIds, removedTag } from "./removed-elsewhere.ts";
import type { RpcTls } from "./rpc-tls.ts";

const callTimeoutMs = 5_000;

interface RemovalDependencies extends EnrolledAgent {
	readonly rpcTls: RpcTls;
	/** Returns the gossip pool, or undefined while it is not open. */
	readonly pool: () => LanPool | undefined;
}

/**
 * Makes the server port reject agents that were removed from this or another datacenter, and closes their connections.
 * Returns a function to call once the gossip pool is open.
 */
export async function followRemovals(deps: RemovalDependencies, store: StateStore): Promise<(pool: LanPool) => void> {
	const { config, rpcTls, clock, opened } = deps;
	const isSecure = () => deps.active.current().config.identity !== undefined;

	const otherDatacenters = await openRemovedElsewhere({
		path: config.dataDir === "" ? undefined : join(config.dataDir, "cluster", "removed-elsewhere.json"),
		datacenter: config.datacenter,
		primaryDatacenter: config.primaryDatacenter,
		members: () => (isSecure() ? (deps.pool()?.wan?.members() ?? []) : []),
		fetchRemovedIds: async (datacenter, address) => {
			const request = { method: methods.removedAgents, timeoutMs: callTimeoutMs };
			return (await callServer({ network: rpcTls.networkTo(datacenter), clock }, address, request)) ?? [];
		},
		onChanged: () => closeRejectedConnections(),
		disk: nodeDisk,
		clock,
		logger: deps.logger.named("agent.server"),
	});
	opened.push(otherDatacenters.close);

	const findLocalRejectionReason = createRevocationCheck(store);
	// Install the certificate check. The returned function applies it again to the open connections.
	const closeRejectedConnections = rpcTls.setCertificateCheck(
		(certificate) => findLocalRejectionReason(certificate) ?? otherDatacenters.findRefusalReason(certificate),
	);

	// Servers in other datacenters fetch this datacenter's list of removed agents when the tag changes.
	const announce = () => deps.pool()?.setTag(removedTag, hashRemovedIds(removedIds(store)));
	const changed = () => {
		closeRejectedConnections();
		announce();
	};
	store.observe({ enrollmentChanged: changed, onRestored: changed });

	return (pool) => {
		pool.onServersChanged(otherDatacenters.poolChanged);
		otherDatacenters.poolChanged();
		announce();
	};
}
