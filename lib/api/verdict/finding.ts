import type { Problem, ProblemCode } from "../problems.ts";

/** A problem as a rule returns it. `Subject` defaults to the cluster, and `Since` to the current time. */
export interface Finding extends Omit<Problem, "Subject" | "Since">, Partial<Pick<Problem, "Subject" | "Since">> {}

type FindingDetails = Omit<Finding, "Code" | "Severity" | "Text" | "Advice">;

/** The maximum number of problems per code in a verdict. Additional problems are only counted. */
export const problemsPerCodeMax = 1_000;

export function failure(code: ProblemCode, text: string, advice: string, details: FindingDetails = {}): Finding {
	return { Code: code, Severity: "failure", Text: text, Advice: advice, ...details };
}

export function warning(code: ProblemCode, text: string, advice: string, details: FindingDetails = {}): Finding {
	return { ...failure(code, text, advice, details), Severity: "warning" };
}

export function about(kind: Problem["Subject"]["Kind"], name: string): Pick<Problem, "Subject"> {
	return { Subject: { Kind: kind, Name: name } };
}

/** Explains how to add a server. Several rules include it in their advice. */
export const joinHint =
	"disco cluster token create server prints the join command; in an open cluster, use -server -retry-join";
