import { join } from "node:path";
import { nodeDisk } from "../../../lib/node/index.ts";
import { callServer, methods } from "../../rpc/index.ts";
import type { StateStore } from "../../state/index.ts";
import type { LanPool } from "../pool/index.ts";
import type { ServerDependencies } from "../server-dependencies.ts";
import { refuseRemoved } from "./enrollment.ts";
import { hashRemovedIds, openRemovedElsewhere, removedIds, removedTag } from "./removed-elsewhere.ts";

const callTimeoutMs = 5_000;

/**
 * Makes the server port reject agents that were removed from this or another datacenter, and closes their connections.
 * Returns a function to call once the gossip pool is open.
 */
export async function followRemovals(deps: ServerDependencies, store: StateStore): Promise<(pool: LanPool) => void> {
	const { config, rpcTls, clock, opened } = deps;
	const isSecure = () => deps.active.current().config.identity !== undefined;

	const elsewhere = await openRemovedElsewhere({
		path: config.dataDir === "" ? undefined : join(config.dataDir, "cluster", "removed-elsewhere.json"),
		datacenter: config.datacenter,
		primaryDatacenter: config.primaryDatacenter,
		members: () => (isSecure() ? (deps.pool()?.wan?.members() ?? []) : []),
		ask: async (datacenter, address) => {
			const request = { method: methods.removedAgents, timeoutMs: callTimeoutMs };
			return (await callServer({ network: rpcTls.networkTo(datacenter), clock }, address, request)) ?? [];
		},
		onChanged: () => closeRefused(),
		disk: nodeDisk,
		clock,
		logger: deps.logger.named("agent.server"),
	});
	opened.push(elsewhere.close);

	const refuseOwn = refuseRemoved(store);
	// Install the certificate check. The returned function applies it again to the open connections.
	const closeRefused = rpcTls.judge(
		(certificate) => refuseOwn(certificate) ?? elsewhere.findRefusalReason(certificate),
	);

	// Servers in other datacenters fetch this datacenter's list of removed agents when the tag changes.
	const announce = () => deps.pool()?.setTag(removedTag, hashRemovedIds(removedIds(store)));
	const changed = () => {
		closeRefused();
		announce();
	};
	store.observe({ enrollmentChanged: changed, restored: changed });

	return (pool) => {
		pool.onServers(elsewhere.poolChanged);
		elsewhere.poolChanged();
		announce();
	};
}
