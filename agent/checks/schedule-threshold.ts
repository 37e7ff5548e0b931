import type { Outcome, ProbePlan } from "./plan.ts";

/**
 * Creates a filter that applies `success_before_passing`, `failures_before_warning` and `failures_before_critical` to a
 * check's outcomes.
 *
 * A success (passing or warning) is reported after the configured number of consecutive successes. A failure is
 * reported as critical after `failures_before_critical` consecutive failures, and as a warning after
 * `failures_before_warning` (default: the same number). Until then the filter returns undefined, and the check keeps
 * its status.
 */
export function createThresholdFilter(
	plan: Pick<ProbePlan, "successBeforePassing" | "failuresBeforeWarning" | "failuresBeforeCritical">,
): (outcome: Outcome) => Outcome | undefined {
	const warningAfter = plan.failuresBeforeWarning > 0 ? plan.failuresBeforeWarning : plan.failuresBeforeCritical;
	let successes = 0;
	let failures = 0;

	return (outcome) => {
		if (outcome.status !== "critical") {
			successes++;
			failures = 0;
			return successes >= plan.successBeforePassing ? outcome : undefined;
		}

		failures++;
		successes = 0;
		if (failures >= plan.failuresBeforeCritical) return outcome;
		return failures >= warningAfter ? { status: "warning", output: outcome.output } : undefined;
	};
}
