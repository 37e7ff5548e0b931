import { DiscoError } from "../../lib/errors.ts";
import type { AutopilotHealth, OperatorEndpoints, Server, ServerPool, WriteOptions } from "../endpoints/index.ts";
import type { AutopilotContent, LostServer } from "../state/index.ts";

/** Autopilot's default configuration, which is the same as Consul's. */
export const autopilotDefaults: AutopilotContent = Object.freeze({
	cleanupDeadServers: true,
	lastContactThresholdMs: 200,
	maxTrailingLogs: 250,
	minQuorum: 0,
	serverStabilizationTimeMs: 10_000,
	redundancyZoneTag: "",
	disableUpgradeMigration: false,
	upgradeVersionTag: "",
});

/** Serves `/v1/operator/...` from this server's state and log. */
export function operatorEndpoints(
	server: Server,
	pool: ServerPool,
	keyring: OperatorEndpoints["keyring"],
): OperatorEndpoints {
	const { store } = server;

	/**
	 * Removes the matching servers from autopilot's list of lost servers, and retries if the list was changed
	 * concurrently. Returns whether any server matched.
	 */
	async function removeLostServers(matches: (lost: LostServer) => boolean, options: WriteOptions): Promise<boolean> {
		const { value } = store.autopilot();
		if (value?.lostServers?.some(matches) !== true) return false;

		const { createIndex: _, modifyIndex: index, ...settings } = value;
		const content = { ...settings, lostServers: value.lostServers.filter((lost) => !matches(lost)) };
		return (await server.write(options, { kind: "autopilot", content, index })) || removeLostServers(matches, options);
	}

	return {
		...(keyring === undefined ? {} : { keyring }),
		async raftConfiguration(options) {
			await server.admit(options);
			const lastIndexes = new Map(pool.health().map(({ id, lastIndex }) => [id, lastIndex]));
			const servers = pool.servers().map((each) => ({ ...each, lastIndex: lastIndexes.get(each.id) ?? 0 }));
			return { servers, index: pool.changeIndex() };
		},
		async removePeer(peer, options) {
			await server.admit(options);

			const matches = (each: { readonly id: string; readonly address: string }) =>
				"id" in peer ? each.id === peer.id : each.address === peer.address;
			const found = pool.servers().find(matches);
			if (found !== undefined) await pool.remove(found.id);

			// Match by ID if the peer was found, because it may have taken over the address of a lost server.
			const wasLost = await removeLostServers(found === undefined ? matches : ({ id }) => id === found.id, options);
			if (found !== undefined || wasLost) return;

			const field = "id" in peer ? "id" : "address";
			const quoted = JSON.stringify("id" in peer ? peer.id : peer.address);
			throw new DiscoError("PEER_UNKNOWN", `${field} ${quoted} was not found in the Raft configuration`);
		},
		async transferLeadership(id, options) {
			await server.admit(options);
			if (id !== undefined && !pool.servers().some((each) => each.id === id))
				throw new DiscoError("PEER_UNKNOWN", `id ${JSON.stringify(id)} was not found in the Raft configuration`);
			await pool.transferLeadership(id);
		},
		async autopilotConfiguration(options) {
			// The first request writes the defaults. In Consul, the first leader writes them when it is elected.
			if (store.autopilot().value === undefined)
				await server.write(options, { kind: "autopilot", content: autopilotDefaults, index: 0 });
			return server.read({ ...options, minIndex: 0 }, () => {
				const { index, value } = store.autopilot();
				return { index, value: value ?? { ...autopilotDefaults, createIndex: 0, modifyIndex: 0 } };
			});
		},
		setAutopilotConfiguration: (overrides, index, options) => {
			const content = { ...autopilotDefaults, ...overrides };
			return server.write(options, { kind: "autopilot", content, ...(index === undefined ? {} : { index }) });
		},
		async autopilotHealth(options) {
			await server.admit(options);
			const lostServers = store.autopilot().value?.lostServers;
			return { ...clusterHealth(pool), ...(lostServers === undefined ? {} : { lostServers }) };
		},
		usage: (options) => server.read({ ...options, minIndex: 0 }, () => store.catalogUsage()),
	};
}

/**
 * Returns the health of the cluster. `failureTolerance` is the number of voters that may still fail, in addition to
 * those that have already failed.
 */
function clusterHealth(pool: ServerPool): AutopilotHealth {
	const servers = pool.health();
	const voters = servers.filter(({ voter }) => voter);
	const healthyVoters = voters.filter(({ healthy }) => healthy).length;
	const quorum = Math.floor(voters.length / 2) + 1;
	return {
		healthy: servers.every(({ healthy }) => healthy),
		failureTolerance: pool.failureTolerance?.(healthyVoters) ?? Math.max(0, healthyVoters - quorum),
		servers,
	};
}
