import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { AutopilotContent, LostServer, StateStore, WithLostServers } from "../state/index.ts";

/** The maximum number of lost servers to remember. The oldest is forgotten first. */
const serversMax = 32;
/** The maximum number of service names to keep for each server. */
const servicesMax = 50;

/**
 * Maintains the list of lost servers: failed servers that autopilot has removed. Neither Raft nor the catalog shows
 * them afterwards, so the list is stored in autopilot's replicated record for `disco status` to report. Only the leader
 * uses this interface.
 */
export interface LostServers {
	/**
	 * Records a server and the names of its services. Call this before they are removed. `name` is undefined if gossip no
	 * longer knows the server. Fails if the write fails.
	 */
	remember(server: {
		readonly id: string;
		readonly name: string | undefined;
		readonly address: string;
		readonly failedMs?: number | undefined;
	}): Promise<void>;
	/**
	 * Forgets the lost servers that share an ID or name with one of these working servers, and those removed by
	 * `disco cluster remove`.
	 */
	forgetReturned(working: readonly { readonly id: string; readonly name: string }[]): Promise<void>;
}

export function createLostServers(parts: {
	readonly store: StateStore;
	/**
	 * Replaces autopilot's record if its `modifyIndex` still equals `index` (check-and-set), and returns whether it did.
	 */
	readonly write: (content: AutopilotContent & WithLostServers, index: number) => Promise<boolean>;
	readonly clock: Clock;
	readonly logger: Logger;
}): LostServers {
	const { store, write, clock, logger } = parts;
	const readLostServers = () => store.autopilot().value?.lostServers ?? [];

	async function writeLostServers(servers: readonly LostServer[]): Promise<void> {
		const { value } = store.autopilot();
		if (value !== undefined) {
			const { createIndex: _, modifyIndex, ...settings } = value;
			if (await write({ ...settings, lostServers: servers }, modifyIndex)) return;
		}

		const text = "failed to write the list of lost servers: the autopilot settings were changed concurrently";
		throw new DiscoError("AUTOPILOT_CHANGED", text, { retryable: true });
	}

	return {
		async remember({ id, name: gossipName, address, failedMs }) {
			// If an earlier attempt already recorded the server, keep that record, because it may list services that have
			// since been deregistered.
			if (readLostServers().some((each) => each.id === id)) return;

			const name = gossipName ?? store.nodeById(id)?.node ?? address;
			const instances = (store.nodeServices(name).value?.services ?? []).filter(({ service }) => service !== "consul");
			const services = [...new Set(instances.map(({ service }) => service))].sort().slice(0, servicesMax);
			const lost = {
				id,
				name,
				address,
				...(failedMs === undefined ? {} : { failedMs: Math.round(failedMs) }),
				removedMs: Math.round(clock.nowMs()),
				services,
				instanceCount: instances.length,
			};

			await writeLostServers([...readLostServers().filter((each) => each.name !== name), lost].slice(-serversMax));
			logger.warn("a server is lost; it will be listed in disco status until it returns", {
				server: name,
				instances: instances.length,
			});
		},

		async forgetReturned(working) {
			const isNoLongerLost = ({ id, name }: LostServer) =>
				store.enrollment.admission(id)?.isRemoved === true ||
				working.some((each) => each.id === id || each.name.toLowerCase() === name.toLowerCase());
			if (readLostServers().some(isNoLongerLost))
				await writeLostServers(readLostServers().filter((lost) => !isNoLongerLost(lost)));
		},
	};
}
