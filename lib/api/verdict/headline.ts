import { noAgentCodes, type Problem, type ProblemCode, unknownCodes, type Verdict } from "../problems.ts";

/** A kind of problems, with its words for one problem, and for several if they differ. A severity stands for all codes that no other kind has. */
type Kind = readonly [codes: readonly ProblemCode[] | Problem["Severity"], one: string, several?: string];

/** The worst kind is first. */
const kinds: readonly Kind[] = [
	[noAgentCodes, "the agent cannot be queried"],
	[["two-incarnations"], "servers of two incarnations run"],
	[["no-leader"], "no server leads"],
	[["disk-full"], "a disk is full", "disks are full"],
	[["server-stopped"], "a server cannot write", "servers cannot write"],
	[["state-full"], "the state is full"],
	[["server-lost"], "a server is lost", "servers are lost"],
	[["server-failed"], "a server has failed", "servers have failed"],
	[["member-failed"], "an agent has failed", "agents have failed"],
	[["balancer-missing"], "no balancer reports"],
	[["port-in-use", "balancer-down", "balancer-not-ready"], "a balancer does not work"],
	[["service-down"], "a service is down", "services are down"],
	[["route-down", "route-refused"], "a route is down", "routes are down"],
	["failure", "a problem needs attention", "problems need attention"],
	[["crash-loop"], "a container keeps crashing", "containers keep crashing"],
	[["container-crashed"], "a container has crashed", "containers have crashed"],
	[["service-degraded"], "a service is degraded", "services are degraded"],
	[["route-degraded"], "a route is degraded", "routes are degraded"],
	[["starting"], "something is still starting"],
	[unknownCodes, "the health is partly unknown"],
	["warning", "there is a warning", "warnings need attention"],
	[["service-maintenance"], "a service is in maintenance", "services are in maintenance"],
];

function kindOf(code: ProblemCode, severity: Problem["Severity"]): Kind | undefined {
	const named = kinds.find(([codes]) => typeof codes !== "string" && codes.includes(code));
	return named ?? kinds.find(([codes]) => codes === severity);
}

/** Names the two worst kinds of problems. `leftOut` counts those that `problems` lacks. */
export function headlineOf(
	problems: readonly Problem[],
	{ leftOut, isAllChecked }: { readonly leftOut: Verdict["Counts"]; readonly isAllChecked: boolean },
): string {
	if (problems.length === 0)
		return isAllChecked ? "Everything is all right" : "No problem was found, but not everything could be checked";
	// The checks and the service are read one after the other, so a detail may lack the problem that covers it.
	const main = problems.some(({ IsDetail }) => !IsDetail) ? problems.filter(({ IsDetail }) => !IsDetail) : problems;
	const counts = new Map<Kind | undefined, number>();
	const count = (kind: Kind | undefined, by: number) => counts.set(kind, (counts.get(kind) ?? 0) + by);
	for (const { Code, Severity } of main) count(kindOf(Code, Severity), 1);
	for (const [code, number] of Object.entries(leftOut)) count(kindOf(code as ProblemCode, "warning"), number);
	const sentence = kinds
		.filter((kind) => counts.has(kind))
		.slice(0, 2)
		.map((kind) => {
			const [, one, several] = kind;
			return counts.get(kind) === 1 || several === undefined ? one : `${counts.get(kind)} ${several}`;
		})
		.join(", and ");
	return `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}`;
}
