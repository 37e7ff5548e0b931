/** Treats a machine that is joining, or returning from maintenance, as starting instead of broken. */
import { memberStatus, type RouteReport, type Tool } from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";
import { findNodesInMaintenance } from "../lost-machines.ts";
import { isAboutMachine, isServedWithout } from "./maintenance.ts";

/** An agent has this gossip tag after its first start, until its balancer serves or `arrivalMsMax` has passed. */
export const joiningTag = "disco_joining";
export const arrivalMsMax = 60_000;

const startupCodes: readonly Finding["Code"][] = ["balancer-down", "balancer-not-ready", "server-separate"];

type ArrivalFacts = Pick<Facts, "members" | "balancers" | "unhealthy">;

function findArrivals(facts: ArrivalFacts, nowMs: number): readonly string[] {
	const joining = facts.members.filter(({ Tags, Status }) => Status === memberStatus.alive && joiningTag in Tags);

	const inMaintenance = findNodesInMaintenance(facts);
	const hasOtherBalancer = isServedWithout(inMaintenance, facts);
	const returning = facts.balancers.filter(
		({ Node, StartedAt }) =>
			hasOtherBalancer && inMaintenance.includes(Node) && Math.abs(nowMs - Date.parse(StartedAt)) < arrivalMsMax,
	);
	return [...new Set([...joining.map(({ Name }) => Name), ...returning.map(({ Node }) => Node)])];
}

/** Returns whether a route at the balancer on `node` lacks only something that these machines are still setting up. */
export function awaitsArrival({ Cause, Instances }: RouteReport, node: string, arrivals: readonly string[]): boolean {
	const isArriving = arrivals.includes(node);
	if (Cause !== "unreachable") return isArriving && (Cause === "not-loaded" || Cause === "certificate");
	return Instances.every(
		({ Problem, Way, Node }) => Problem === "" || (Way === "down" && (isArriving || arrivals.includes(Node))),
	);
}

/** Returns the balancers whose routes are to be merged, without the outages that only await a machine. */
export function withoutArrivalReports(facts: ArrivalFacts, nowMs: number): readonly Tool[] {
	const arrivals = findArrivals(facts, nowMs);
	if (arrivals.length === 0) return facts.balancers;

	return facts.balancers.map((balancer) => {
		const { Node, Ready, Routes: all = [] } = balancer;
		const Routes = all.filter((route) => route.State !== "down" || !awaitsArrival(route, Node, arrivals));

		// A report that is marked as incomplete does not count as a disagreement.
		const isIncomplete = Routes.length < all.length || (!Ready && arrivals.includes(Node));
		return isIncomplete ? { ...balancer, Routes, RoutesLeftOut: 1 } : balancer;
	});
}

/** Replaces each arriving machine's startup failures with `starting`, so the status is not OK until it serves. */
export function withArrivals(findings: readonly Finding[], facts: Facts, nowMs: number): readonly Finding[] {
	const arrivals = findArrivals(facts, nowMs);
	const isStartup = (finding: Finding, node: string) =>
		startupCodes.includes(finding.Code) && isAboutMachine(finding, node, facts);

	const starting = arrivals.flatMap((node) => {
		const routes = facts.balancers.flatMap(({ Node, Routes = [] }) =>
			Routes.filter((route) => awaitsArrival(route, Node, [node])),
		);
		if (routes.length === 0 && !findings.some((finding) => isStartup(finding, node))) return [];

		const text = `machine ${node} is joining the cluster, and is not ready for visitors yet`;
		return warning("starting", text, "try again in a moment", about("node", node));
	});
	return [...findings.filter((finding) => !arrivals.some((node) => isStartup(finding, node))), ...starting];
}
