import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { CoordinateEndpoints, Datacenters, Server } from "../endpoints/index.ts";
import type { Coordinate, CoordinateRecord } from "../state/index.ts";
import { sortNear } from "./near.ts";

/** Updates are collected for this long and written as one command, because every node sends them continually. */
const batchAfterMs = 1_000;
/**
 * The maximum number of nodes with an update waiting to be written. Beyond it, updates from additional nodes are
 * dropped, which is harmless because those nodes will soon send new ones.
 */
const pendingMax = 8_192;
/** The maximum number of updates in one command. */
const batchSizeMax = 512;
/** The length of a coordinate's vector, as in Serf. */
const dimensions = 8;

/** Serves `/v1/coordinate/...` from this server's state. */
export function coordinateEndpoints(
	server: Server,
	{ clock, logger, datacenters }: { readonly clock: Clock; readonly logger: Logger; readonly datacenters: Datacenters },
): CoordinateEndpoints {
	const { store } = server;
	/** The newest update per node and segment. */
	const pending = new Map<string, CoordinateRecord>();

	async function flush(): Promise<void> {
		const updates = [...pending.values()];
		pending.clear();

		for (let from = 0; from < updates.length; from += batchSizeMax) {
			const batch = updates.slice(from, from + batchSizeMax);
			try {
				await server.write({ datacenter: "", token: "" }, { kind: "coordinates", updates: batch });
			} catch (error) {
				// This happens if the datacenter has no leader, for example. There is no retry, because nodes send new updates
				// every few seconds.
				logger.warn("failed to store network coordinates", { count: batch.length, error: errorMessage(error) });
			}
		}
	}

	return {
		async update(update, options) {
			await server.admit({ ...options, consistency: "stale" });
			assertCoordinate(update.coordinate);

			const key = JSON.stringify([update.node.toLowerCase(), update.segment]);
			if (pending.size >= pendingMax && !pending.has(key)) return;
			if (pending.size === 0) clock.after(batchAfterMs, () => void flush());
			pending.set(key, update);
		},
		nodes: (options) => server.read(options, (watchSet) => store.coordinates(watchSet)),
		node: (name, options) => server.read(options, (watchSet) => store.nodeCoordinates(name, watchSet)),
		datacenters: async () => datacenters.coordinates(),
		sortNear: (near, list, nodeOf) => sortNear(list, nodeOf, near, (node) => store.nodeCoordinates(node).value),
	};
}

function assertCoordinate({ vec, error, adjustment, height }: Coordinate): void {
	if (vec.length !== dimensions)
		throw new DiscoError(
			"COORDINATE_INVALID",
			`incompatible coordinate: Vec has ${vec.length} dimensions; expected ${dimensions}`,
		);
	if (![...vec, error, adjustment, height].every(Number.isFinite))
		throw new DiscoError("COORDINATE_INVALID", "invalid coordinate: every number must be finite");
}
