import {
	type ClusterStatus,
	noAgentCodes,
	type Problem,
	type ProblemCode,
	unknownCodes,
} from "../protocol/api/problems.ts";
import { selectShownProblems } from "./conclusions.ts";
import { lostMachineCodes } from "./finding.ts";

/**
 * A kind of problem, and the phrases that describe it in a headline. The plural phrase follows a count ("2 disks are
 * full"); a kind without one always uses the singular phrase. A severity in place of the codes makes the kind a
 * fallback for all unlisted codes with that severity.
 */
type ProblemKind = readonly [codes: readonly ProblemCode[] | Problem["Severity"], singular: string, plural?: string];

/** The kind of a degraded route whose visitors give up waiting. It has no code of its own. */
const hangKind: ProblemKind = [[], "a site hangs", "sites hang"];

/** The kind of a service whose instances are all in maintenance. It has no code of its own. */
const fullMaintenanceKind: ProblemKind = [[], "a service is in maintenance", "services are in maintenance"];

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
	[["agent-token-rejected"], "an agent's token is rejected", "agents have rejected tokens"],
	[["balancer-missing"], "no balancer is reporting"],
	[["port-in-use", "balancer-down", "balancer-not-ready"], "a balancer is not working"],
	[["service-down"], "a service is down", "services are down"],
	[["route-down", "route-refused"], "a route is down", "routes are down"],
	["failure", "a problem needs attention", "problems need attention"],
	hangKind,
	[["crash-loop"], "a container keeps crashing", "containers keep crashing"],
	[["container-crashed"], "a container has crashed", "containers have crashed"],
	[["service-degraded"], "a service is degraded", "services are degraded"],
	[["domain-failing"], "a service has a failing domain", "services have failing domains"],
	[["route-degraded"], "a route is degraded", "routes are degraded"],
	[["route-updating"], "a route is updating", "routes are updating"],
	[["service-starting"], "a service is starting", "services are starting"],
	[["starting"], "something is still starting"],
	[unknownCodes, "some health information is missing"],
	["warning", "there is a warning", "warnings need attention"],
	fullMaintenanceKind,
	[["service-maintenance"], "a service has instances in maintenance", "services have instances in maintenance"],
];

function findKind(code: ProblemCode, severity: Problem["Severity"]): ProblemKind | undefined {
	const byCode = kinds.find(([codes]) => typeof codes !== "string" && codes.includes(code));
	return byCode ?? kinds.find(([codes]) => codes === severity);
}

function kindOfProblem({ Code, Severity, IsHanging, Instances }: Problem): ProblemKind | undefined {
	if (Code === "route-degraded" && IsHanging) return hangKind;
	if (Code === "service-maintenance" && Instances?.Ready === 0) return fullMaintenanceKind;
	return findKind(Code, Severity);
}

/** The clauses that name the lost machines, and the sites that went down with them. */
export interface Loss {
	readonly machines: string;
	readonly sites: string | undefined;
}

interface Context {
	/** Counts, by code, the additional problems that are not listed. */
	readonly leftOut: ClusterStatus["Counts"];
	/** The services that a failing route or a crash makes worse than their checks do, with the code of that state. */
	readonly worsened?: ReadonlyMap<string, ProblemCode> | undefined;
	readonly isAllChecked: boolean;
	readonly loss: Loss | undefined;
}

const isLossKind = ([codes]: ProblemKind) => lostMachineCodes.some((code) => codes.includes(code));
const kindsWorseThanLoss = kinds.slice(0, kinds.findIndex(isLossKind));

const serviceCodes: readonly ProblemCode[] = [
	"service-down",
	"service-degraded",
	"service-starting",
	"service-maintenance",
];

/**
 * Returns the kind of each problem, so that a number of services agrees with `disco services`. A worsened service
 * without a problem of its own only raises a number, because the problem of its route or container is named anyway.
 */
function listKinds(problems: readonly Problem[], worsened: Context["worsened"]): readonly (ProblemKind | undefined)[] {
	// The outage of a route may be excused, as during a deployment.
	const isRouteDown = problems.some(({ Code }) => Code === "route-down");
	const remaining = new Map([...(worsened ?? [])].filter(([, code]) => code !== "service-down" || isRouteDown));

	const listed = problems.map((problem) => {
		const code = serviceCodes.includes(problem.Code) ? remaining.get(problem.Subject.Name) : undefined;
		if (code === undefined) return kindOfProblem(problem);

		remaining.delete(problem.Subject.Name);
		return findKind(code, problem.Severity);
	});

	const named = new Set(listed);
	return [
		...listed,
		...[...remaining.values()].map((code) => findKind(code, "warning")).filter((kind) => named.has(kind)),
	];
}

/** Builds a sentence that describes the two worst kinds of problems. It begins with `loss`, if there is one. */
export function buildHeadline(
	problems: readonly Problem[],
	{ leftOut, worsened, isAllChecked, loss }: Context,
): string {
	if (problems.length === 0)
		return isAllChecked ? "Everything is healthy" : "No problem was found, but not everything could be checked";

	const counts = new Map<ProblemKind | undefined, number>();
	const addToCount = (kind: ProblemKind | undefined, by: number) => counts.set(kind, (counts.get(kind) ?? 0) + by);
	for (const kind of listKinds(selectShownProblems(problems), worsened)) addToCount(kind, 1);
	for (const [code, leftOutCount] of Object.entries(leftOut))
		addToCount(findKind(code as ProblemCode, "warning"), leftOutCount);

	const present = kinds.filter((kind) => counts.has(kind));
	const describe = (kind: ProblemKind) => {
		const [, singular, plural] = kind;
		return counts.get(kind) === 1 || plural === undefined ? singular : `${counts.get(kind)} ${plural}`;
	};

	let clauses = present.slice(0, 2).map(describe);
	if (loss !== undefined) {
		// The sites take the place of all lesser problems, most of which have the same cause.
		const others = present.filter((kind) => (loss.sites ? kindsWorseThanLoss.includes(kind) : !isLossKind(kind)));
		clauses = [loss.machines, ...others.slice(0, 1).map(describe), ...(loss.sites ? [loss.sites] : [])];
	}

	const sentence = [clauses.slice(0, -1).join(", "), clauses.at(-1)].filter(Boolean).join(", and ");
	return `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}`;
}
