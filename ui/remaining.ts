import type { RouteReport } from "../protocol/api/index.ts";
import { isFailingTraffic } from "../protocol/routes/incidents.ts";
import type { Instance } from "./api/agents.ts";

/** What an action leaves of a service. */
export interface Remainder {
	readonly service: string;
	/** How many instances will still serve, and how many there are now. */
	readonly left: number;
	readonly all: number;
	/** Whether the action takes away the last instances that clients can use. */
	readonly isLast: boolean;
}

/** Counts the instances that will still serve. They pass their checks, and no balancer reports otherwise. */
export function countRemainder(
	service: string,
	instances: readonly Instance[],
	routes: readonly RouteReport[],
	isAffected: (instance: Instance) => boolean,
): Remainder {
	const notServing = new Set<string>();
	for (const { Service, State, Cause, Instances } of routes) {
		if (Service !== service || State === "refused") continue;
		const isFailing = State === "down" && isFailingTraffic(Cause);
		for (const each of Instances)
			if (isFailing || each.State !== "ready" || each.Reachable === false) notServing.add(`${each.Node}\t${each.ID}`);
	}

	const passing = instances.filter(({ Checks }) => Checks.every(({ Status }) => Status !== "critical"));
	const left = passing.filter((each) => !isAffected(each) && !notServing.has(`${each.Node.Node}\t${each.Service.ID}`));
	// An instance that a balancer avoids may still have clients that find it through DNS.
	return { service, left: left.length, all: instances.length, isLast: left.length === 0 && passing.some(isAffected) };
}
