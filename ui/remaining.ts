import type { RouteReport } from "../protocol/api/index.ts";
import { isFailingTraffic } from "../protocol/api/routes.ts";
import type { Instance } from "./api/agents.ts";

/** What an action leaves of a service. */
export interface Remainder {
	readonly service: string;
	/** How many instances will still serve, and how many there are now. */
	readonly left: number;
	readonly all: number;
	/** The addresses of the routes that lose their last instances. */
	readonly lostRoutes: readonly string[];
	/** Whether a route has sticky sessions, whose visitors stay on an instance during its maintenance. */
	readonly isSticky: boolean;
	/** Whether the action takes away the last instances that clients can use, of the service or of a route. */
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
	const ownRoutes = routes.filter(({ Service, State }) => Service === service && State !== "refused");
	for (const { State, Cause, Instances } of ownRoutes) {
		const isFailing = State === "down" && isFailingTraffic(Cause);
		for (const each of Instances)
			if (isFailing || each.State !== "ready" || each.Reachable === false) notServing.add(`${each.Node}\t${each.ID}`);
	}

	const passing = instances.filter(({ Checks }) => Checks.every(({ Status }) => Status !== "critical"));
	const left = passing.filter((each) => !isAffected(each) && !notServing.has(`${each.Node.Node}\t${each.Service.ID}`));

	const includes = (some: readonly Instance[], { Instances }: RouteReport) =>
		some.some(({ Node, Service }) => Instances.some((each) => each.Node === Node.Node && each.ID === Service.ID));
	const affected = passing.filter(isAffected);
	const lostRoutes = ownRoutes.filter((route) => includes(affected, route) && !includes(left, route));

	return {
		service,
		left: left.length,
		all: instances.length,
		lostRoutes: lostRoutes.map(({ Address }) => Address),
		isSticky: ownRoutes.some((route) => includes(affected, route) && route.Options.some(isStickyOption)),
		// An instance that a balancer avoids may still have clients that find it through DNS.
		isLast: (left.length === 0 && affected.length > 0) || lostRoutes.length > 0,
	};
}

/** An option begins with its name. */
const isStickyOption = (option: string) => option.split(" ", 1)[0] === "sticky";
