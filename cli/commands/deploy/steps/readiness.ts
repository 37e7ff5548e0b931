import type { TrafficReport } from "../../../../lib/api/index.ts";
import { formatSeconds } from "../output.ts";
import type { Container, Instance } from "../plan/container.ts";
import { findProbeObstacle } from "../plan/probes.ts";
import { findBalancersNotUsing, type Reading } from "../plan/readings.ts";
import { type Baseline, probeMsMax } from "./baseline.ts";
import { describeSilence, silenceMsMax } from "./reports.ts";
import { worseMs } from "./routes.ts";
import type { Target } from "./target.ts";

/** How long to wait for a route. With correct labels, the registrator and the balancers need much less time. */
export const routingMs = 20_000;
/** No visitor is waiting for a container in standby, so a cold start may return errors for longer. */
const worseInStandbyMs = 10_000;
/** This leaves time for a second probe after one that has timed out. */
const hangsMs = 11_000;
/** A balancer tries to connect to a new instance within this time, unless it can do so only after the switch. */
const untriedMs = 2_000;

/** Why a container is not ready, and how long that may last. */
export interface Obstacle {
	/** The timer keeps running for as long as this stays the same. */
	readonly kind: string;
	/** Printed after the container's name. */
	readonly text: string;
	readonly limitMs: number;
	readonly detail?: string;
	/** Whether the container is accepted anyway when the time is up. */
	readonly passesOnTimeout?: true;
}

export function timedObstacle(kind: string, limitMs: number, detail?: string): Obstacle {
	return { kind, text: `${kind} after ${formatSeconds(limitMs)}`, limitMs, ...(detail !== undefined && { detail }) };
}

/** The observed state of one container's routed instances. */
export interface RoutingState {
	readonly target: Target;
	readonly container: Container;
	readonly instances: readonly Instance[];
	readonly report: TrafficReport;
	readonly readings: readonly Reading[];
	readonly baseline: Baseline;
	readonly readyMs: number;
}

/** Returns why a container must not receive requests yet. */
export function findProbingObstacle(state: RoutingState): Obstacle | undefined {
	const { target, container, instances, report, readings, baseline, readyMs } = state;
	if (instances.length === 0) return undefined;

	const silence = describeSilence(report);
	if (silence !== undefined)
		return { kind: "unknown", text: `cannot be probed, because ${silence}`, limitMs: silenceMsMax };
	if (instances.some(({ id }) => !readings.some(({ ID }) => ID === id)))
		return timedObstacle(`is not used by the balancer on ${target.host.node}`, routingMs);

	for (const reading of readings) {
		const obstacle = findProbeObstacle(reading, baseline.routes.get(reading.route)?.probe);
		if (obstacle === undefined) continue;

		const { kind, text } = obstacle;
		if (kind === "silent" && /refused/.test(text)) return timedObstacle("does not listen", readyMs);

		// A container that reports itself healthy has finished starting.
		const limits = {
			pending: Math.max(probeMsMax, readyMs),
			silent: container.State.Health === undefined ? readyMs : Math.min(readyMs, hangsMs),
			starting: readyMs,
			worse: Math.min(readyMs, target.action === "start-first" ? worseInStandbyMs : worseMs),
		};
		const advice =
			kind === "worse" || kind === "starting" ? "; if that is intended, set a different path with ROUTE_PROBE" : "";
		return { kind, text: `fails its probe for ${reading.route}: ${text}${advice}`, limitMs: limits[kind] };
	}

	const unprobed = readings.filter(({ ID }) => !readings.some((other) => other.ID === ID && other.Probe !== undefined));
	if (unprobed.some(({ Reachable }) => Reachable === false)) return timedObstacle("does not listen", readyMs);

	const isUntried = ({ ID }: Reading) => !unprobed.some((other) => other.ID === ID && other.Reachable === true);
	return unprobed.some(isUntried) ? { ...timedObstacle("was not tried", untriedMs), passesOnTimeout: true } : undefined;
}

/** Returns why a container that has been switched on is not yet receiving requests from all balancers. */
export function findRotationObstacle({
	target,
	instances,
	report,
	readings,
	readyMs,
}: RoutingState): Obstacle | undefined {
	if (readings.some(({ Reachable }) => Reachable === false)) return timedObstacle("does not listen", readyMs);

	const { node } = target.host;
	const isReached = (id: string) => readings.some(({ ID, Reachable }) => ID === id && Reachable === true);
	const lacking = instances.flatMap(({ id }) => (isReached(id) ? findBalancersNotUsing(report, node, id) : node));
	if (lacking.length === 0) return undefined;

	const obstacle = timedObstacle(
		`is not used by the balancer on ${[...new Set(lacking)].sort().join(", ")}`,
		routingMs,
	);
	return { ...obstacle, kind: "is not used" };
}
