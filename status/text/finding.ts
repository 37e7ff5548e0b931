import type { ProblemCode } from "../../protocol/api/index.ts";
import type { Finding as Problem } from "../finding.ts";

export const routeCodes: readonly ProblemCode[] = ["route-down", "route-refused", "route-degraded", "route-updating"];
export const serviceCodes: readonly ProblemCode[] = [
	"service-down",
	"service-degraded",
	"service-starting",
	"service-maintenance",
];

/** A problem, with its stable code, a description, and a safe next step. */
export interface Finding {
	readonly code: string;
	/**
	 * `critical`: clients are affected, or data is at risk.
	 * `warning`: the problem may become critical, or something that was configured has no effect.
	 */
	readonly severity: "critical" | "warning";
	readonly text: string;
	/** The next step for the user. It may span several lines. */
	readonly advice: string;
}

export function critical(code: string, text: string, advice: string): Finding {
	return { code, severity: "critical", text, advice };
}

export function warning(code: string, text: string, advice: string): Finding {
	return { code, severity: "warning", text, advice };
}

/** Formats a code the way that commands print it, which is also its heading in docs/reference/problems.md. */
export function formatProblemCode(code: ProblemCode): string {
	return code.toUpperCase().replaceAll("-", "_");
}

/** Converts a problem to a finding. All route problems get the code `ROUTE_PROBLEM`. */
export function toFinding({ Code, Severity, Text, Advice = "" }: Problem): Finding {
	const code = routeCodes.includes(Code) ? "ROUTE_PROBLEM" : formatProblemCode(Code);
	const createFinding = Severity === "failure" ? critical : warning;
	return createFinding(code, Text, Advice);
}

/** Returns the problems as findings. A service's summary is omitted if its failing checks have their own findings. */
export function listFindings({ Problems }: { readonly Problems: readonly Problem[] }): readonly Finding[] {
	const isSummary = ({ Code }: Problem) => serviceCodes.includes(Code);
	const details = Problems.filter((each) => each.IsDetail === true && !isSummary(each));
	const detailed = new Set(details.flatMap(({ Subject }) => (Subject?.Kind === "service" ? Subject.Name : [])));

	const isCovered = (each: Problem) => each.IsDetail === true || detailed.has(each.Subject?.Name ?? "");
	return Problems.filter((each) => !isSummary(each) || !isCovered(each)).map(toFinding);
}
