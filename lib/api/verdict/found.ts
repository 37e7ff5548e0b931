import type { Problem, ProblemCode } from "../problems.ts";

/** A problem as a rule returns it. By default, its subject is the cluster, and it begins now. */
export interface Found extends Omit<Problem, "Subject" | "Since">, Partial<Pick<Problem, "Subject" | "Since">> {}

type More = Omit<Found, "Code" | "Severity" | "Text" | "Advice">;

/** Limits the problems of one code in a verdict. Further ones are only counted. */
export const problemsPerCodeMax = 1_000;

export function failure(code: ProblemCode, text: string, advice: string, more: More = {}): Found {
	return { Code: code, Severity: "failure", Text: text, Advice: advice, ...more };
}

export function warning(code: ProblemCode, text: string, advice: string, more: More = {}): Found {
	return { ...failure(code, text, advice, more), Severity: "warning" };
}

export function about(kind: Problem["Subject"]["Kind"], name: string): Pick<Problem, "Subject"> {
	return { Subject: { Kind: kind, Name: name } };
}

/** Says how a server joins, for advice to add one. */
export const joinHint =
	"disco cluster token create server prints the line; in an open cluster, use -server -retry-join";
