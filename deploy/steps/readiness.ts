import { formatSeconds } from "../output.ts";
import type { Instance } from "../plan/container.ts";
import { findProbeObstacle, worseMsMax } from "../plan/probes.ts";
import { findBalancersNotUsing, type Reading, selectReadings } from "../plan/readings.ts";
import type { CompleteView } from "./balancers.ts";
import type { Baseline } from "./baseline.ts";

/**
 * How long to wait for a balancer to try connecting to an instance that is not probed. Some instances are tried only
 * after the switch, so the container passes when this time is up.
 */
const connectionAttemptMsMax = 2_000;

/** Why a container is not ready. An obstacle may last until the container's deadline, unless it has its own limit. */
export interface Obstacle {
	/** Printed after the container's name. */
	readonly text: string;
	readonly detail?: string;
	/** Ends the wait earlier, if the obstacle lasts that long without interruption. */
	readonly limitMs?: number;
	/** Whether the container is accepted anyway when the time is up. */
	readonly passesOnTimeout?: true;
	/** Whether a balancer does not use the container. That balancer may know why. */
	readonly isUnused?: true;
	/** Whether a route of the container waits for HAProxy to reload. */
	readonly awaitsReload?: boolean;
}

export function notListeningObstacle(limitMs: number): Obstacle {
	const advice = "check that it binds to 0.0.0.0, on the port that it declares";
	return { text: `does not listen after ${formatSeconds(limitMs)}; ${advice}` };
}

/** The observed state of one container's routed instances. */
export interface RoutingState {
	readonly node: string;
	readonly instances: readonly Instance[];
	readonly view: CompleteView;
	readonly baseline: Baseline;
	/** The container's time limit, for messages. */
	readonly limitMs: number;
}

function readingsOf({ view, node, instances }: RoutingState): readonly Reading[] {
	const ids = instances.map(({ id }) => id);
	return selectReadings(view.readings, node, ids);
}

function unusedObstacle(balancers: readonly string[], limitMs: number): Obstacle {
	const names = [...new Set(balancers)].sort().join(", ");
	return { text: `is not used by the balancer on ${names} after ${formatSeconds(limitMs)}`, isUnused: true };
}

/** Returns why a container must not receive requests yet. */
export function findProbingObstacle(state: RoutingState): Obstacle | undefined {
	const { node, instances, baseline, limitMs } = state;
	const readings = readingsOf(state);
	if (instances.some(({ id }) => !readings.some(({ ID }) => ID === id))) return unusedObstacle([node], limitMs);

	for (const reading of readings) {
		const obstacle = findProbeObstacle(reading, baseline.routes.get(reading.route)?.probe);
		if (obstacle === undefined) continue;
		if (obstacle.kind === "silent" && reading.Reachable === false) return notListeningObstacle(limitMs);

		const hasResponded = obstacle.kind === "worse" || obstacle.kind === "starting";
		const advice = hasResponded ? "; if that is intended, set a different path with ROUTE_PROBE" : "";
		const text = `fails its probe for ${reading.route}: ${obstacle.text}${advice}`;
		return obstacle.kind === "worse" ? { text, limitMs: worseMsMax } : { text };
	}
	return findConnectionObstacle(readings, limitMs);
}

/** Checks the instances without a probe, such as those of TCP routes. It is enough that one balancer can connect. */
function findConnectionObstacle(readings: readonly Reading[], limitMs: number): Obstacle | undefined {
	const isProbed = ({ ID }: Reading) => readings.some((other) => other.ID === ID && other.Probe !== undefined);
	const unprobed = readings.filter((reading) => !isProbed(reading));
	if (unprobed.some(({ Reachable }) => Reachable === false)) return notListeningObstacle(limitMs);

	const wasReached = ({ ID }: Reading) => unprobed.some((other) => other.ID === ID && other.Reachable === true);
	if (unprobed.every(wasReached)) return undefined;
	return { text: "was not tried", limitMs: connectionAttemptMsMax, passesOnTimeout: true };
}

/** Returns why a container that has been switched on is not yet receiving requests from all balancers. */
export function findRotationObstacle(state: RoutingState): Obstacle | undefined {
	const { node, instances, view, limitMs } = state;
	const readings = readingsOf(state);
	if (readings.some(({ Reachable }) => Reachable === false)) return notListeningObstacle(limitMs);

	// Until some balancer has connected to an instance, report the balancer on the instance's own node.
	const isReached = (id: string) => readings.some(({ ID, Reachable }) => ID === id && Reachable === true);
	const notUsing = instances.flatMap(({ id }) => (isReached(id) ? findBalancersNotUsing(view.report, node, id) : node));
	if (notUsing.length === 0) return undefined;

	const awaitsReload = view.report.Balancers.some(({ Routes }) => Routes.some(({ IsLoading }) => IsLoading));
	return { ...unusedObstacle(notUsing, limitMs), awaitsReload };
}
