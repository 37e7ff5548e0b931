import type { ProbePlan } from "../plan.ts";

/** Returns a check with simple default values, for tests. */
export function probePlan(overrides: Partial<ProbePlan> = {}): ProbePlan {
	return {
		content: { checkId: "c", status: "critical" },
		kind: "http",
		intervalMs: 1_000,
		timeoutMs: 2_000,
		ttlMs: 0,
		successBeforePassing: 0,
		failuresBeforeWarning: 0,
		failuresBeforeCritical: 0,
		outputSizeBytesMax: 0,
		definition: {},
		...overrides,
	};
}
