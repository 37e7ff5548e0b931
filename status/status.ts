import { type ClusterStatus, type Problem, type ProblemCode, unknownCodes } from "../protocol/api/problems.ts";
import { selectShownProblems } from "./conclusions.ts";
import type { Facts, NoFacts } from "./facts.ts";
import { about, compareProblems, type Finding, failure, problemsPerCodeMax } from "./finding.ts";
import { buildHeadline, type Loss } from "./headline.ts";
import { describeLoss, describeSitesDown, findLostMachines, routesAfterLoss, withSitesDown } from "./lost-machines.ts";
import { buildOverview } from "./overview.ts";
import { withArrivals } from "./planned/arrivals.ts";
import { findSparedMachines, withoutAbsence } from "./planned/maintenance.ts";
import { accessRules } from "./rules/access-rules.ts";
import { backupRules } from "./rules/backup-rules.ts";
import { conditionRules } from "./rules/condition-rules.ts";
import { findMissedDeployments, findUnfinishedDeployments } from "./rules/deploy-rules.ts";
import { findEarlyServices } from "./rules/early-services.ts";
import { etcdRules } from "./rules/etcd-rules.ts";
import { findUnhealthyServices } from "./rules/health-rules.ts";
import { machineRules } from "./rules/machine-rules.ts";
import { memberRules } from "./rules/member-rules.ts";
import { networkRules } from "./rules/network-rules.ts";
import { findUnpublishedPorts } from "./rules/port-rules.ts";
import { findSharedNames } from "./rules/project-rules.ts";
import { routeRules } from "./rules/route-rules.ts";
import { findUnreadableSecrets } from "./rules/secret-rules.ts";
import { serverRules } from "./rules/server-rules.ts";
import { serviceRules } from "./rules/service-rules.ts";
import { findRejectedTokens } from "./rules/token-rules.ts";
import { toolRules } from "./rules/tool-rules.ts";
import { unknownRules } from "./rules/unknown-rules.ts";

/** A rule returns the problems that it finds in the facts. It returns an empty list for a healthy datacenter. */
type Rule = (facts: Facts, nowMs: number) => readonly Finding[];

const rules: readonly Rule[] = [
	...backupRules,
	...serverRules,
	...conditionRules,
	...unknownRules,
	...etcdRules,
	...memberRules,
	findRejectedTokens,
	findUnreadableSecrets,
	...toolRules,
	...routeRules,
	...serviceRules,
	findUnpublishedPorts,
	findSharedNames,
	findUnfinishedDeployments,
	findMissedDeployments,
	...networkRules,
	...[...accessRules, ...machineRules].map(withNodeAsSubject),
];

const serviceHealthCodes: readonly Finding["Code"][] = [
	"service-down",
	"service-degraded",
	"service-starting",
	"service-critical",
];

/** Makes the queried agent's node the default subject of a rule's problems. */
function withNodeAsSubject(rule: Rule): Rule {
	return (facts, nowMs) => rule(facts, nowMs).map((found) => ({ ...about("node", facts.node), ...found }));
}

/**
 * Runs all rules on the facts, and returns the datacenter's overall status and its problems. Commands, the web UI and
 * the metric do not evaluate anything themselves; they only display this result.
 */
export function buildStatus(facts: Facts, nowMs: number): ClusterStatus {
	const health = findUnhealthyServices(facts);
	const defaults = { ...about("cluster", facts.datacenter), Since: new Date(nowMs).toISOString() };

	// A service is not reported as unhealthy if it is already serving requests, and Docker just has not noticed yet.
	// Nor is it reported while a deployment holds its requests.
	const updating = facts.routes.flatMap(({ Cause, Service }) => (Cause === "updating" ? Service : []));
	const excused = new Set([...findEarlyServices(facts), ...updating]);
	const isFalseAlarm = ({ Code, Subject }: Finding) =>
		Subject?.Kind === "service" && excused.has(Subject.Name) && serviceHealthCodes.includes(Code);

	const spared = findSparedMachines(facts);
	const lost = findLostMachines(facts).filter((node) => !spared.includes(node));
	const tracedFacts = { ...facts, routes: routesAfterLoss(facts) };
	const findings = [...rules.flatMap((rule) => rule(tracedFacts, nowMs)), ...health.found];
	const problems = withoutAbsence(withArrivals(findings, facts, nowMs), spared, facts)
		.filter((finding) => !isFalseAlarm(finding))
		.map((finding) => withSitesDown(finding, lost, facts))
		.map(({ Subject = defaults.Subject, Since = defaults.Since, ...rest }) => ({ ...rest, Subject, Since }));

	// In a cluster that serves routes, the headline names the lost machines and their sites.
	const isLossNamed = lost.length > 0 && facts.routes.length > 0;
	const loss = isLossNamed ? { machines: describeLoss(lost), sites: describeSitesDown(lost, facts) } : undefined;

	const status = summarize(problems, {
		leftOut: health.leftOut,
		worsened: health.worsened,
		unchecked: facts.unchecked,
		loss,
	});
	const canReadAgent = facts.node !== "";
	return canReadAgent ? { ...status, Overview: buildOverview(facts, health.serviceCounts, nowMs) } : status;
}

const adviceWithoutFacts: Readonly<Record<NoFacts["code"], string>> = {
	"agent-unreachable":
		"start the agent (disco agent), or specify its address with -http-addr. If it exited unexpectedly, the last lines of its log say why. Keep its data directory",
	"agent-silent": "the agent is hung, or a firewall is dropping packets; check the agent's log and the machine's load",
	"not-an-agent": "another program is using the port; specify the agent's address with -http-addr",
	"port-taken": "stop the other program (find it with ss -lntup), or choose another port in the agent's configuration",
	"token-refused":
		"use -token to pass a token that can read agents, nodes and services; in a secure cluster, run disco login -server (with disco-edge: disco login -docker)",
};

/** Returns the status for a command that cannot query the agent. */
export function statusWithoutFacts({ code, text }: NoFacts, nowMs: number): ClusterStatus {
	const found = failure(code, text, adviceWithoutFacts[code]);
	const problem = { ...found, ...about("node", ""), Since: new Date(nowMs).toISOString() };
	return summarize([problem], { leftOut: {}, unchecked: [] });
}

interface Context {
	/** Counts, by code, the additional problems that are not in the list. */
	readonly leftOut: ClusterStatus["Counts"];
	readonly worsened?: ReadonlyMap<string, ProblemCode>;
	readonly unchecked: readonly string[];
	readonly loss?: Loss | undefined;
}

/** Builds the status from a list of problems. */
function summarize(all: readonly Problem[], { leftOut, worsened, unchecked, loss }: Context): ClusterStatus {
	const isFailure = ({ Severity }: Problem) => Severity === "failure";
	const sorted = all.toSorted(compareProblems);

	const isOnlyMissingData = all.every(({ Code }) => unknownCodes.some((code) => code === Code));
	const statusWithoutFailures = isOnlyMissingData ? "unknown" : "warning";
	const statusWithProblems = selectShownProblems(all).some(isFailure) ? "failure" : statusWithoutFailures;

	return {
		Status: all.length === 0 ? "ok" : statusWithProblems,
		Headline: buildHeadline(all, { leftOut, worsened, isAllChecked: unchecked.length === 0, loss }),
		Problems: firstOfEachCode(sorted, problemsPerCodeMax),
		Counts: countByCode(all, leftOut),
		Unchecked: unchecked,
	};
}

function countByCode(problems: readonly Problem[], leftOut: ClusterStatus["Counts"]): ClusterStatus["Counts"] {
	const counts = { ...leftOut };
	for (const { Code } of problems) counts[Code] = (counts[Code] ?? 0) + 1;
	return counts;
}

/**
 * Returns the first `limit` problems of each code. Problems marked `IsDetail` have a separate limit, so that they never
 * displace a main problem.
 */
export function firstOfEachCode(problems: readonly Problem[], limit: number): readonly Problem[] {
	const counts = new Map<`${ProblemCode} ${boolean}`, number>();
	return problems.filter(({ Code, IsDetail = false }) => {
		const count = counts.get(`${Code} ${IsDetail}`) ?? 0;
		counts.set(`${Code} ${IsDetail}`, count + 1);
		return count < limit;
	});
}
