import type { TrafficReport } from "../../../../lib/api/index.ts";
import { formatSeconds } from "../output.ts";
import type { Container, Instance } from "../plan/container.ts";
import { findProbeObstacle } from "../plan/probes.ts";
import { findBalancersNotUsing, type Reading } from "../plan/readings.ts";
import { type Baseline, probeMsMax } from "./baseline.ts";
import { worseMsMax } from "./routes.ts";
import type { Target } from "./target.ts";

/**
 * How long to wait for a new container's route to reach the balancers. With correct labels, it takes much less time.
 */
export const routingMsMax = 20_000;
/**
 * How long a container in standby may respond worse than the previous version. This is longer than `worseMsMax`, to
 * allow for a cold start, because no request is waiting for such a container.
 */
const worseInStandbyMsMax = 10_000;
/**
 * How long a container with a passing health check may leave probes unanswered. A probe times out after ten seconds, so
 * this allows for a second one.
 */
const unresponsiveMsMax = 11_000;
/**
 * How long to wait for a balancer to try connecting to an instance that is not probed. Some instances are tried only
 * after the switch, so the container passes when this time is up.
 */
const connectionAttemptMsMax = 2_000;

/** Why a container is not ready, and how long that may last. */
export interface Obstacle {
	/**
	 * Identifies the obstacle. The time limit applies for as long as the kind stays the same, and restarts when it
	 * changes.
	 */
	readonly kind: string;
	/** Printed after the container's name. */
	readonly text: string;
	readonly limitMs: number;
	readonly detail?: string;
	/** Whether the container is accepted anyway when the time is up. */
	readonly passesOnTimeout?: true;
	/** Whether a balancer does not use the container. That balancer may know why. */
	readonly isUnused?: true;
}

/** Creates an obstacle whose text is its kind followed by the limit, such as "does not listen after 60 s". */
export function timedObstacle(kind: string, limitMs: number, detail?: string): Obstacle {
	return { kind, text: `${kind} after ${formatSeconds(limitMs)}`, limitMs, ...(detail !== undefined && { detail }) };
}

export function notListeningObstacle(limitMs: number): Obstacle {
	const obstacle = timedObstacle("does not listen", limitMs);
	return { ...obstacle, text: `${obstacle.text}; check that it binds to 0.0.0.0, on the port that it declares` };
}

/** The observed state of one container's routed instances. */
export interface RoutingState {
	readonly target: Target;
	readonly container: Container;
	readonly instances: readonly Instance[];
	readonly report: TrafficReport;
	/** Each reading is one balancer's report about one instance on one route. */
	readonly readings: readonly Reading[];
	readonly baseline: Baseline;
	readonly readyMs: number;
}

/** Returns why a container must not receive requests yet. */
export function findProbingObstacle(state: RoutingState): Obstacle | undefined {
	const { target, instances, readings, readyMs } = state;
	if (instances.length === 0) return undefined;

	if (instances.some(({ id }) => !readings.some(({ ID }) => ID === id)))
		return { ...timedObstacle(`is not used by the balancer on ${target.host.node}`, routingMsMax), isUnused: true };

	for (const reading of readings) {
		const obstacle = findFailedProbe(reading, state);
		if (obstacle !== undefined) return obstacle;
	}
	return findConnectionObstacle(readings, readyMs);
}

/** Returns an obstacle if an instance has not passed one balancer's probe. */
function findFailedProbe(
	reading: Reading,
	{ target, container, baseline, readyMs }: RoutingState,
): Obstacle | undefined {
	const obstacle = findProbeObstacle(reading, baseline.routes.get(reading.route)?.probe);
	if (obstacle === undefined) return undefined;

	const { kind, text } = obstacle;
	const isConnectionRefused = kind === "silent" && /refused/.test(text);
	if (isConnectionRefused) return notListeningObstacle(readyMs);

	// How long each kind may last. A container that has passed its health check has finished starting, so it gets less
	// time to respond.
	const limitMsByKind = {
		pending: Math.max(probeMsMax, readyMs),
		silent: container.State.Health === undefined ? readyMs : Math.min(readyMs, unresponsiveMsMax),
		starting: readyMs,
		worse: Math.min(readyMs, target.action === "start-first" ? worseInStandbyMsMax : worseMsMax),
	};
	const advice =
		kind === "worse" || kind === "starting" ? "; if that is intended, set a different path with ROUTE_PROBE" : "";
	return { kind, text: `fails its probe for ${reading.route}: ${text}${advice}`, limitMs: limitMsByKind[kind] };
}

/** Checks the instances without a probe, such as those of TCP routes. It is enough that one balancer can connect. */
function findConnectionObstacle(readings: readonly Reading[], readyMs: number): Obstacle | undefined {
	const isProbed = ({ ID }: Reading) => readings.some((other) => other.ID === ID && other.Probe !== undefined);
	const unprobed = readings.filter((reading) => !isProbed(reading));
	if (unprobed.some(({ Reachable }) => Reachable === false)) return notListeningObstacle(readyMs);

	const wasReached = ({ ID }: Reading) => unprobed.some((other) => other.ID === ID && other.Reachable === true);
	if (unprobed.every(wasReached)) return undefined;
	return { ...timedObstacle("was not tried", connectionAttemptMsMax), passesOnTimeout: true };
}

/** Returns why a container that has been switched on is not yet receiving requests from all balancers. */
export function findRotationObstacle({
	target,
	instances,
	report,
	readings,
	readyMs,
}: RoutingState): Obstacle | undefined {
	if (readings.some(({ Reachable }) => Reachable === false)) return notListeningObstacle(readyMs);

	const { node } = target.host;
	const isReached = (id: string) => readings.some(({ ID, Reachable }) => ID === id && Reachable === true);
	// Until some balancer has connected to an instance, report the balancer on the instance's own node.
	const balancersNotUsing = instances.flatMap(({ id }) =>
		isReached(id) ? findBalancersNotUsing(report, node, id) : node,
	);
	if (balancersNotUsing.length === 0) return undefined;

	// Use a fixed kind, so that the time limit does not restart when the list of balancers changes.
	const obstacle = timedObstacle(
		`is not used by the balancer on ${[...new Set(balancersNotUsing)].sort().join(", ")}`,
		routingMsMax,
	);
	return { ...obstacle, kind: "is not used", isUnused: true };
}
