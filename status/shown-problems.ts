import type { Problem } from "../protocol/api/problems.ts";

/**
 * Returns the problems that the status shows, and from which it takes its headline and its level. Details are left out,
 * because other problems cover them. However, checks and services are read at slightly different times, so the covering
 * problem may be missing. If there are only details, they are shown instead.
 */
export function selectShownProblems(problems: readonly Problem[]): readonly Problem[] {
	const mainProblems = problems.filter(({ IsDetail }) => !IsDetail);
	return mainProblems.length > 0 ? mainProblems : problems;
}
