import { type Clock, type Random, shuffle } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { distanceSeconds } from "../../datacenter/index.ts";
import { type DatacenterCoordinates, datacenterUnknown } from "../../endpoints/index.ts";
import type { Coordinate } from "../../state/index.ts";

/**
 * A datacenter's servers are reshuffled after 1 to 1.5 times this interval, so that servers that joined later are used
 * too.
 */
const reshuffleMsMin = 120_000;
/** Consul's name for the gossip pool that contains the servers of all datacenters. */
const area = "wan";

/** A server in any datacenter, including this one, as the WAN pool reports it. */
export interface WanServer {
	/** Node name in its datacenter. */
	readonly node: string;
	readonly datacenter: string;
	/** `host:port` of its server port. */
	readonly address: string;
	readonly isAlive: boolean;
	/** Undefined until a round-trip time has been measured. */
	readonly coordinate: Coordinate | undefined;
}

/** Tracks the datacenters, their distances, and which of their servers to call. It opens no connections. */
export interface DatacenterRouter {
	/** Returns this datacenter first, then the others sorted by the median distance to their servers, then by name. */
	names(): readonly string[];
	coordinates(): readonly DatacenterCoordinates[];
	/**
	 * Returns the `host:port` of the servers to try, in order. Fails with `DATACENTER_UNKNOWN`, or with
	 * `DATACENTER_UNREACHABLE` if all of the datacenter's servers have failed.
	 */
	route(datacenter: string): readonly string[];
	/** Called when a server did not respond. From now on it is tried last. */
	markFailed(datacenter: string, address: string): void;
}

export function createDatacenterRouter(deps: {
	/** This agent's datacenter. */
	readonly datacenter: string;
	/** Returns all known servers that have not left. */
	readonly servers: () => readonly WanServer[];
	/** Returns this server's own coordinate, from which distances are measured. */
	readonly coordinate: () => Coordinate | undefined;
	readonly clock: Clock;
	readonly random: Random;
}): DatacenterRouter {
	const { datacenter: localDatacenter, servers, clock, random } = deps;
	// For each datacenter, the order in which its servers are tried, and when that order expires.
	const orders = new Map<string, { readonly addresses: readonly string[]; readonly untilMs: number }>();

	function groupByDatacenter(): Map<string, WanServer[]> {
		const groups = new Map<string, WanServer[]>();
		for (const server of servers()) {
			const known = groups.get(server.datacenter);
			if (known === undefined) groups.set(server.datacenter, [server]);
			else known.push(server);
		}
		return groups;
	}

	function names(): readonly string[] {
		const from = deps.coordinate();
		const all = groupByDatacenter();
		if (!all.has(localDatacenter)) all.set(localDatacenter, []);

		// The distance -1 sorts this datacenter first.
		const distances = [...all].map(([name, list]) => ({
			name,
			seconds: name === localDatacenter ? -1 : medianDistanceSeconds(from, list),
		}));
		distances.sort((a, b) => {
			if (a.seconds !== b.seconds) return a.seconds - b.seconds;
			return a.name < b.name ? -1 : 1;
		});
		return distances.map(({ name }) => name);
	}

	/**
	 * Returns the live servers in the order in which to try them. Existing servers keep their order, and new ones follow
	 * in random order.
	 */
	function orderServers(datacenter: string, alive: readonly string[]): readonly string[] {
		const nowMs = clock.monotonicMs();
		const previous = orders.get(datacenter);
		const isCurrent = previous !== undefined && nowMs < previous.untilMs;

		const retained = isCurrent ? previous.addresses.filter((each) => alive.includes(each)) : [];
		const added = shuffle(
			alive.filter((each) => !retained.includes(each)),
			random,
		);
		const addresses = [...retained, ...added];

		const untilMs = isCurrent ? previous.untilMs : nowMs + reshuffleMsMin * (1 + random.next() / 2);
		orders.set(datacenter, { addresses, untilMs });
		return addresses;
	}

	return {
		names,
		coordinates() {
			const all = groupByDatacenter();
			return names().map((datacenter) => ({
				datacenter,
				area,
				servers: (all.get(datacenter) ?? []).flatMap(({ node, coordinate }) =>
					coordinate === undefined ? [] : [{ node, segment: "", coordinate }],
				),
			}));
		},
		route(datacenter) {
			const known = groupByDatacenter().get(datacenter);
			if (known === undefined) {
				orders.delete(datacenter);
				throw datacenterUnknown(datacenter);
			}

			const alive = known.filter(({ isAlive }) => isAlive).map(({ address }) => address);
			if (alive.length > 0) return orderServers(datacenter, alive);

			orders.delete(datacenter);
			throw datacenterUnreachable(datacenter, "all its servers have failed");
		},
		markFailed(datacenter, address) {
			const order = orders.get(datacenter);
			if (order === undefined || !order.addresses.includes(address)) return;
			const addresses = [...order.addresses.filter((each) => each !== address), address];
			orders.set(datacenter, { ...order, addresses });
		},
	};
}

/**
 * Returns the error for a datacenter that cannot be reached. Its message begins like Consul's, because callers match on
 * that text.
 */
export function datacenterUnreachable(datacenter: string, reason: string, cause?: unknown): DiscoError {
	const text = `Remote DC has no server currently reachable: ${datacenter}: ${reason}`;
	return new DiscoError("DATACENTER_UNREACHABLE", text, { retryable: true, cause });
}

/**
 * Returns the median network distance (estimated round-trip time) to the servers, or the upper middle value if their
 * count is even. A server without a coordinate counts as infinitely far away.
 */
function medianDistanceSeconds(from: Coordinate | undefined, servers: readonly WanServer[]): number {
	const distances = servers
		.map(({ coordinate }) =>
			from === undefined || coordinate === undefined ? Number.POSITIVE_INFINITY : distanceSeconds(from, coordinate),
		)
		// Compare for equality first, because Infinity - Infinity is NaN.
		.sort((a, b) => (a === b ? 0 : a - b));
	return distances[Math.floor(distances.length / 2)] ?? Number.POSITIVE_INFINITY;
}
