import { noAgentCodes, type Problem, type ProblemCode, unknownCodes, type Verdict } from "../problems.ts";

/**
 * A kind of problem, with its singular phrase and, if that differs, its plural phrase. A severity in place of the codes
 * matches every code that no other kind lists.
 */
type ProblemKind = readonly [codes: readonly ProblemCode[] | Problem["Severity"], singular: string, plural?: string];

/** Ordered from worst to least severe. */
const kinds: readonly ProblemKind[] = [
	[noAgentCodes, "the agent cannot be queried"],
	[["two-incarnations"], "servers of two incarnations are running"],
	[["no-leader"], "there is no leader"],
	[["disk-full"], "a disk is full", "disks are full"],
	[["server-stopped"], "a server cannot write", "servers cannot write"],
	[["state-full"], "the state is full"],
	[["server-lost"], "a server is lost", "servers are lost"],
	[["server-failed"], "a server has failed", "servers have failed"],
	[["member-failed"], "an agent has failed", "agents have failed"],
	[["balancer-missing"], "no balancer is reporting"],
	[["port-in-use", "balancer-down", "balancer-not-ready"], "a balancer is not working"],
	[["service-down"], "a service is down", "services are down"],
	[["route-down", "route-refused"], "a route is down", "routes are down"],
	["failure", "a problem needs attention", "problems need attention"],
	[["crash-loop"], "a container keeps crashing", "containers keep crashing"],
	[["container-crashed"], "a container has crashed", "containers have crashed"],
	[["service-degraded"], "a service is degraded", "services are degraded"],
	[["route-degraded"], "a route is degraded", "routes are degraded"],
	[["starting"], "something is still starting"],
	[unknownCodes, "some health information is missing"],
	["warning", "there is a warning", "warnings need attention"],
	[["service-maintenance"], "a service is in maintenance", "services are in maintenance"],
];

function findKind(code: ProblemCode, severity: Problem["Severity"]): ProblemKind | undefined {
	const byCode = kinds.find(([codes]) => typeof codes !== "string" && codes.includes(code));
	return byCode ?? kinds.find(([codes]) => codes === severity);
}

/**
 * Builds a sentence that describes the two worst kinds of problems. `leftOut` counts the problems that were omitted
 * from `problems`.
 */
export function buildHeadline(
	problems: readonly Problem[],
	{ leftOut, isAllChecked }: { readonly leftOut: Verdict["Counts"]; readonly isAllChecked: boolean },
): string {
	if (problems.length === 0)
		return isAllChecked ? "Everything is all right" : "No problem was found, but not everything could be checked";

	// Checks and services are read one after the other, so a detail may be listed without the problem that covers it.
	const mainProblems = problems.some(({ IsDetail }) => !IsDetail)
		? problems.filter(({ IsDetail }) => !IsDetail)
		: problems;

	const counts = new Map<ProblemKind | undefined, number>();
	const count = (kind: ProblemKind | undefined, by: number) => counts.set(kind, (counts.get(kind) ?? 0) + by);
	for (const { Code, Severity } of mainProblems) count(findKind(Code, Severity), 1);
	for (const [code, number] of Object.entries(leftOut)) count(findKind(code as ProblemCode, "warning"), number);

	const sentence = kinds
		.filter((kind) => counts.has(kind))
		.slice(0, 2)
		.map((kind) => {
			const [, singular, plural] = kind;
			return counts.get(kind) === 1 || plural === undefined ? singular : `${counts.get(kind)} ${plural}`;
		})
		.join(", and ");

	return `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}`;
}
