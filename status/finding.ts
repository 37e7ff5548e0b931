import { shellWord } from "../lib/text/shell.ts";
import type { Problem, ProblemCode } from "../protocol/api/problems.ts";

/**
 * A problem as a rule returns it. `buildStatus` completes it: `Subject` defaults to the cluster, and `Since` to the
 * current time.
 */
export interface Finding extends Omit<Problem, "Subject" | "Since">, Partial<Pick<Problem, "Subject" | "Since">> {}

type FindingDetails = Omit<Finding, "Code" | "Severity" | "Text" | "Advice">;

/** The maximum number of problems per code in the status. Additional problems are only counted. */
export const problemsPerCodeMax = 1_000;

/** The codes of problems that say that a machine is lost. */
export const lostMachineCodes: readonly ProblemCode[] = ["server-lost", "server-failed", "member-failed"];

/** Sorts failures before warnings. Within each, a lost machine comes first, because it causes other problems. */
export function compareProblems(a: Pick<Problem, "Code" | "Severity">, b: Pick<Problem, "Code" | "Severity">): number {
	const rank = ({ Code, Severity }: typeof a) =>
		(Severity === "failure" ? 0 : 2) + (Code === "no-leader" || lostMachineCodes.includes(Code) ? 0 : 1);
	return rank(a) - rank(b);
}

/** Creates a finding with the severity `failure`. */
export function failure(code: ProblemCode, text: string, advice: string, details: FindingDetails = {}): Finding {
	return { Code: code, Severity: "failure", Text: text, Advice: advice, ...details };
}

/** Creates a finding with the severity `warning`. */
export function warning(code: ProblemCode, text: string, advice: string, details: FindingDetails = {}): Finding {
	return { ...failure(code, text, advice, details), Severity: "warning" };
}

/** Returns the `Subject` field of a finding, which says what the problem is about. */
export function about(kind: Problem["Subject"]["Kind"], name: string): Pick<Problem, "Subject"> {
	return { Subject: { Kind: kind, Name: name } };
}

/**
 * Returns the command that removes a lost machine. In a secure cluster, `force-leave` would leave its credentials
 * valid.
 */
export function removalCommand(node: string): string {
	return `disco cluster remove ${shellWord(node)} (in an open cluster: disco force-leave ${shellWord(node)})`;
}

/** Explains how to add a server. Several rules include it in their advice. */
export const joinHint =
	"run disco cluster token create server to get the join command; in an open cluster, use -server -retry-join";
