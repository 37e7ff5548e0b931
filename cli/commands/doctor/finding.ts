import type { Problem, ProblemCode, Verdict } from "../../../lib/api/index.ts";

export const routeCodes: readonly ProblemCode[] = ["route-down", "route-refused", "route-degraded"];
export const serviceCodes: readonly ProblemCode[] = ["service-down", "service-degraded", "service-maintenance"];

/** A fault: its stable code, a description, and the safe next step. */
export interface Finding {
	readonly code: string;
	/** `critical`: clients notice it, or data is in danger. `warning`: it may become critical, or something is useless. */
	readonly severity: "critical" | "warning";
	readonly text: string;
	/** May have several lines. */
	readonly advice: string;
}

export function critical(code: string, text: string, advice: string): Finding {
	return { code, severity: "critical", text, advice };
}

export function warning(code: string, text: string, advice: string): Finding {
	return { code, severity: "warning", text, advice };
}

/** Returns a code as commands write it, which is also its heading in docs/reference/problems.md. */
export function codeInCapitals(code: ProblemCode): string {
	return code.toUpperCase().replaceAll("-", "_");
}

/** Findings have one code for all problems of routes, because scripts for older versions expect it. */
export function findingOf({ Code, Severity, Text, Advice = "" }: Problem): Finding {
	const code = routeCodes.includes(Code) ? "ROUTE_PROBLEM" : codeInCapitals(Code);
	return (Severity === "failure" ? critical : warning)(code, Text, Advice);
}

/** Returns the problems as findings. These name each check that fails, so the problems that sum up a service are left out. */
export function findingsOf({ Problems }: Verdict): readonly Finding[] {
	return Problems.filter(({ Code }) => !serviceCodes.includes(Code)).map(findingOf);
}
