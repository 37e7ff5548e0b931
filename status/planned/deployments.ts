/** Keeps the work of a running `disco deploy` from looking like a fault. All of this ends with the command's lock. */

import { groupBy } from "../../lib/collections/group-by.ts";
import type { MergedRoute, RouteCause } from "../../protocol/api/index.ts";
import { replacementReason } from "../../protocol/catalog/deployments.ts";
import type { CheckFact, Facts } from "../facts.ts";

/** The problems that an application may have while it starts. Waiting cures no others, such as a bad label. */
const startupCauses: readonly (RouteCause | undefined)[] = [
	"no-instance",
	"check-failing",
	"unreachable",
	"probes-failing",
	"requests-failing",
	"crash-loop",
];

/** Returns the facts without the instances that a deployment drains, and with new and removed routes as updating. */
export function withRunningDeployments(facts: Facts): Facts {
	const running = [...facts.runningDeployments.values()];
	if (running.length === 0) return facts;

	const isDrain = ({ Notes }: CheckFact) => Notes === replacementReason;
	const drains = groupBy(facts.unhealthy.filter(isDrain), ({ ServiceName }) => ServiceName);
	const summaries = facts.summaries?.map((summary) => {
		const { Name, InstanceCount, InstancesMaintenance } = summary;
		const count = Math.min(drains.get(Name)?.length ?? 0, InstancesMaintenance);
		if (count === 0) return summary;
		return { ...summary, InstanceCount: InstanceCount - count, InstancesMaintenance: InstancesMaintenance - count };
	});

	const routes = facts.routes.map((route) => {
		const { Address, Service, Project, Ready, Cause, Problems } = route;
		const owners = Project === undefined ? running : [facts.runningDeployments.get(Project)];

		const isRemoved = Ready === 0 && owners.some((progress) => progress?.Removing?.includes(Address));
		if (isRemoved) return asUpdating(route, ["disco deploy is removing it"]);

		const isStarting =
			startupCauses.includes(Cause) && owners.some((progress) => progress?.Starting?.includes(Service));
		return isStarting ? asUpdating(route, ["disco deploy is starting it", ...Problems]) : route;
	});
	return { ...facts, summaries, routes, unhealthy: facts.unhealthy.filter((check) => !isDrain(check)) };
}

function asUpdating(route: MergedRoute, Problems: readonly string[]): MergedRoute {
	return {
		...route,
		State: "degraded",
		Cause: "updating",
		Problems,
		Balancers: route.Balancers.map((balancer) => ({ ...balancer, State: "degraded" })),
	};
}
