/** Keeps the work of a running `disco deploy` from looking like a fault. All of this ends with the command's lock. */
import { replacementReason } from "../../../catalog/deployments.ts";
import { groupBy } from "../../../collections/group-by.ts";
import type { MergedRoute } from "../../index.ts";
import type { CheckFact, Facts } from "../facts.ts";

/** Returns the facts without the instances that a deployment is draining, and with its removed routes as updating. */
export function withRunningDeployments(facts: Facts): Facts {
	const running = [...(facts.runningDeployments?.values() ?? [])];
	if (running.length === 0) return facts;

	const isDrain = ({ Notes }: CheckFact) => Notes === replacementReason;
	const drains = groupBy(facts.unhealthy.filter(isDrain), ({ ServiceName }) => ServiceName);
	const summaries = facts.summaries?.map((summary) => {
		const { Name, InstanceCount, InstancesMaintenance } = summary;
		const count = Math.min(drains.get(Name)?.length ?? 0, InstancesMaintenance);
		if (count === 0) return summary;
		return { ...summary, InstanceCount: InstanceCount - count, InstancesMaintenance: InstancesMaintenance - count };
	});

	const isRemoved = ({ Address, Project, Ready }: MergedRoute) => {
		const owners = Project === undefined ? running : [facts.runningDeployments?.get(Project)];
		return Ready === 0 && owners.some((progress) => progress?.Removing?.includes(Address));
	};
	const routes = facts.routes.map((route) => (isRemoved(route) ? asUpdating(route) : route));
	return { ...facts, summaries, routes, unhealthy: facts.unhealthy.filter((check) => !isDrain(check)) };
}

function asUpdating(route: MergedRoute): MergedRoute {
	return {
		...route,
		State: "degraded",
		Cause: "updating",
		Problems: ["disco deploy is removing it"],
		Balancers: route.Balancers.map((balancer) => ({ ...balancer, State: "degraded" })),
	};
}
