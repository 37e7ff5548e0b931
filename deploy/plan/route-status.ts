/** Reduces the result of `disco status` to the part that a deployment needs. Does no I/O. */
import type { ClusterStatus, MergedRoute } from "../../protocol/api/index.ts";
import { hasLeader, mayHideRoutes } from "../../status/conclusions.ts";

export interface StatusRoute extends Pick<MergedRoute, "Address" | "Service" | "Project" | "Cause" | "Total"> {
	readonly Instances: readonly { readonly ID: string; readonly Node: string }[];
	/** Set if the status counts the route as down. */
	readonly downReason?: string;
}

/** The routes of all projects. */
export interface RouteStatus {
	readonly routes: readonly StatusRoute[];
	/** Whether every route that is down is listed. */
	readonly isKnown: boolean;
	/** Whether a balancer has left healthy routes out of its report. */
	readonly isTruncated: boolean;
}

export const unknownStatus: RouteStatus = { routes: [], isKnown: false, isTruncated: false };

export function toRouteStatus(status: ClusterStatus): RouteStatus {
	const { Problems, Counts, Routes = [], Balancers = [] } = status;
	const failures = new Set(Problems.map(({ Code, Subject }) => `${Code} ${Subject.Name}`));

	const routes = Routes.map((route) => {
		const { Address, Service, Project, Cause, Total, Instances, State } = route;
		const isDown = (State === "down" || State === "refused") && failures.has(`route-${State} ${Address}`);
		return {
			...{ Address, Service, Total, Instances: Instances.map(({ ID, Node }) => ({ ID, Node })) },
			...(Project && { Project }),
			...(Cause && !hasOnlyCertificateWarning(route) && { Cause }),
			...(isDown && { downReason: route.Problems[0] ?? "it is not working" }),
		};
	});

	const needsNoBalancer =
		Balancers.length === 0 && !(Counts["balancer-missing"] || Counts["routes-unknown"] || Counts.starting);
	return {
		routes,
		isKnown: hasLeader(status) && (needsNoBalancer || !mayHideRoutes(status)),
		isTruncated: Balancers.some(({ RoutesLeftOut }) => RoutesLeftOut > 0),
	};
}

/** Visitors can still open a route with a valid certificate, even if its renewal fails. */
function hasOnlyCertificateWarning({ Cause, Balancers }: MergedRoute): boolean {
	return Cause === "certificate" && Balancers.every(({ State }) => State !== "down");
}

export function isSameRoute(one: StatusRoute, other: StatusRoute): boolean {
	return one.Address === other.Address && one.Project === other.Project && one.Service === other.Service;
}
