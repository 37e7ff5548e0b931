import { isDeepStrictEqual } from "node:util";
import type { Activity, Clock, Random } from "../../../lib/env/index.ts";
import type { Endpoints } from "../../endpoints/index.ts";
import type { Coordinate } from "../index.ts";

/**
 * The shortest interval between two updates. Agents in large pools send less often, so that the whole pool sends no
 * more than `updatesPerSecond`.
 */
const intervalMsMin = 15_000;
const updatesPerSecond = 64;

/** Periodically sends this node's network coordinate to the catalog. Returns a function that stops the updates. */
export function sendCoordinates(parts: {
	readonly node: string;
	readonly coordinate: () => Coordinate;
	readonly memberCount: () => number;
	readonly endpoints: Endpoints;
	readonly token: () => string;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly random: Random;
}): () => void {
	const { node, endpoints, clock, activity, random, token } = parts;
	const update = endpoints.coordinate?.update;
	if (update === undefined) return () => undefined;

	const pauseMs = () => {
		const intervalMs = Math.max(intervalMsMin, (parts.memberCount() / updatesPerSecond) * 1000);
		return intervalMs * (1 + random.next());
	};

	/** The coordinate that the catalog has. Any event may have removed it, such as the restore of a snapshot. */
	let stored: unknown;
	const forget = () => {
		stored = undefined;
	};

	const send = () => {
		const { Vec, Adjustment: adjustment, Height: height, Error: error } = parts.coordinate();
		const coordinate = { vec: [...Vec], error, adjustment, height };
		timer = clock.after(pauseMs(), send);
		if (isDeepStrictEqual(coordinate, stored)) return;

		stored = coordinate;
		activity.onNextEvent(forget);
		// Without a leader the update is lost, but the next one follows soon.
		update({ node, segment: "", coordinate }, { datacenter: "", token: token() }).catch(forget);
	};

	let timer = clock.after(pauseMs(), send);
	return () => timer.cancel();
}
