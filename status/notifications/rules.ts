import { oneLine } from "../../lib/text/index.ts";
import {
	balancerCodes,
	type ClusterStatus,
	type Problem,
	type ProblemCode,
	unknownCodes,
} from "../../protocol/api/index.ts";
import { isDetectedFromTraffic, isRoutineOrder } from "../../protocol/routes/incidents.ts";
import { hasLeader, mayHideRoutes } from "../conclusions.ts";
import { problemsPerCodeMax } from "../finding.ts";
import { hidePasswords } from "../hide-secrets.ts";
import type { Change } from "./message.ts";

/** The fields of a problem that are included in messages. */
export type ReportedProblem = Omit<Change, "Event">;

const textLengthMax = 300;
/** Roughly how long a balancer needs to be sure that requests are failing. */
const detectionMs = 20_000;
const intentionalCodes: readonly ProblemCode[] = ["maintenance", "service-maintenance", "route-updating"];
const silentCodes: readonly ProblemCode[] = ["balancer-silent", "registrator-silent"];

export function subjectKey({ Subject }: ReportedProblem): string {
	return `${Subject.Kind} ${Subject.Name}`;
}

/**
 * Returns the key that identifies a problem. It includes the severity, so that a warning is reported again when it
 * becomes a failure.
 */
export function problemKey(problem: ReportedProblem): string {
	return `${problem.Severity} ${problem.Code} ${subjectKey(problem)}`;
}

export function isAboutNode({ Subject }: ReportedProblem, node: string): boolean {
	return Subject.Kind === "node" && Subject.Name === node;
}

/**
 * Returns whether this agent would report a problem if it persisted. `rank` is the agent's position in the order in
 * which agents report; 0 is first.
 */
export function isWorthReporting(problem: Problem, status: ClusterStatus, node: string, rank: number): boolean {
	const { Code, IsDetail } = problem;
	if (IsDetail || intentionalCodes.includes(Code)) return false;
	// Without a leader, the rest of the status is stale. This agent may also just be cut off from a working quorum, which
	// then reports the other problems. So report only the missing leader and this node's own problems.
	if (!hasLeader(status)) return Code === "no-leader" || isAboutNode(problem, node);
	// `unknownCodes` mean that some data could not be read. Only the first-ranked agent reports them, because it is
	// harmless if a standby agent's token cannot read everything.
	return rank === 0 || !unknownCodes.some((code) => code === Code);
}

/** Returns whether a route is down only because its first certificate is still being issued. */
export function isAwaitingFirstCertificate(problem: Problem, status: ClusterStatus, unixMs: number): boolean {
	const routes = findFailingRoutes(problem, status);
	return routes.length > 0 && routes.every((route) => isRoutineOrder(route, unixMs));
}

/**
 * Returns how long requests had already been failing when the problem first appeared in the status, up to
 * `detectionMs`. That time counts toward the delay before the problem is reported.
 */
export function estimateUndetectedMs(problem: Problem, status: ClusterStatus, unixMs: number): number {
	if (!findFailingRoutes(problem, status).some(({ Cause }) => isDetectedFromTraffic(Cause))) return 0;
	return Math.max(0, Math.min(unixMs - Date.parse(problem.Since), detectionMs));
}

function findFailingRoutes({ Code, Subject }: Problem, { Routes = [] }: ClusterStatus) {
	if (Code !== "route-down") return [];
	return Routes.filter(({ Address, State }) => State === "down" && Address === Subject.Name);
}

/**
 * Returns whether a problem may be missing from the status only because something could not be read or listed. If so,
 * its absence does not mean that it has ended.
 */
export function mayBeHidden({ Code, Subject: { Kind, Name } }: ReportedProblem, status: ClusterStatus): boolean {
	const has = (code: ProblemCode) => status.Counts[code] !== undefined;
	const isListTruncated = (status.Counts[Code] ?? 0) > problemsPerCodeMax;
	if (!hasLeader(status) || isListTruncated) return true;
	if (Code === "no-leader") return false;

	if (Kind === "route") return mayHideRoutes(status);
	if (Kind === "tool" && isOnSilentMachine(Name, Code, status)) return true;
	if (Kind === "tool" || balancerCodes.includes(Code)) return has("starting") || has("routes-unknown");
	return has(Code.includes("server") ? "servers-unknown" : "services-unknown");
}

/**
 * Returns whether a tool's machine has failed or stopped reporting, which does not mean that the tool's problems are
 * solved. `subject` has the form `NAME on HOST`.
 */
function isOnSilentMachine(subject: string, code: ProblemCode, { Problems, Overview }: ClusterStatus): boolean {
	const parseHost = (name: string) => name.slice(name.lastIndexOf(" on ") + " on ".length);
	const host = parseHost(subject);
	if (Overview?.Agents.Failed.includes(host)) return true;

	const silent = Problems.filter(({ Code }) => silentCodes.includes(Code));
	return !silentCodes.includes(code) && silent.some(({ Subject }) => parseHost(Subject.Name) === host);
}

/**
 * Returns how a problem ended. A balancer forgets a route ten minutes after its last instance is gone. That clears the
 * problem although the site is not back, so it is reported as `removed`.
 */
export function classifyEnd(
	{ Code, Subject }: ReportedProblem,
	{ Routes = [], Balancers = [] }: ClusterStatus,
): Change["Event"] {
	if (Code !== "route-down" || Balancers.some(({ RoutesLeftOut }) => RoutesLeftOut > 0)) return "ended";
	return Routes.some(({ Address }) => Address === Subject.Name) ? "ended" : "removed";
}

/** Builds a change whose texts are short single lines, without control characters or passwords. */
export function buildChange(
	Event: Change["Event"],
	{ Code, Severity, Subject, Since, Text, Advice }: ReportedProblem,
): Change {
	const [firstLine = ""] = Advice?.split("\n", 1) ?? [];
	// If the advice is too long or has several lines, refer to `disco status` instead of shortening it: part of a
	// procedure is useless, and a truncated command may do harm.
	const fitsInMessage = firstLine === Advice && firstLine.length <= textLengthMax;
	const advice = fitsInMessage ? sanitize(firstLine) : "disco status";

	return {
		Event,
		Code,
		Severity,
		Subject: { ...Subject, Name: sanitize(Subject.Name) },
		Since,
		Text: sanitize(Text),
		Advice: advice,
	};
}

function sanitize(text: string): string {
	const line = oneLine(hidePasswords(text));
	// If the cut splits a surrogate pair, remove its first half.
	return line.length <= textLengthMax ? line : `${line.slice(0, textLengthMax).replace(/[\ud800-\udbff]$/, "")}...`;
}
