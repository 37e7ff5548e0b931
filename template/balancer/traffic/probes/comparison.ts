import { failedProbesText } from "../../../../lib/routes/incidents.ts";
import type { InstanceProbes } from "./instance-probes.ts";

/**
 * If a sibling's probe has also failed within this time, the page may fail intermittently on all instances, so more
 * failures are required.
 */
const flakyMs = 120_000;
const flakyFailuresMin = 6;
/** Instances that recover within this time of each other are considered to have recovered together. */
const recoveryMs = 1_000;

export type ProbeState = Pick<
	InstanceProbes,
	"last" | "failures" | "hasFailedTwice" | "sinceMs" | "endedMs" | "failedMs"
>;

const responds = ({ last, failures }: ProbeState) => last !== undefined && failures === 0;
const works = ({ last }: ProbeState) => last?.State === "works";

/**
 * Returns the evidence against an instance whose probes are failing, if a sibling has done better since the failures
 * began.
 */
export function compareProbes(
	own: ProbeState,
	siblings: readonly ProbeState[],
): { readonly text: string; readonly siblingWorks: boolean } | undefined {
	const isSteady = ({ failedMs }: ProbeState) => own.failures >= flakyFailuresMin || failedMs < own.sinceMs - flakyMs;

	// Instances that failed together also recover together, so a failure from before the sibling's recovery proves
	// nothing.
	const ownStartMs = own.endedMs - (own.last?.DurationMs ?? 0);
	const isAhead = ({ failedMs, sinceMs }: ProbeState) =>
		failedMs < own.sinceMs - flakyMs || ownStartMs > sinceMs + recoveryMs;
	const better = siblings.filter(
		(each) => responds(each) && each.endedMs >= own.sinceMs && isSteady(each) && isAhead(each),
	);

	const best = better.find(works) ?? better[0];
	if (best === undefined) return undefined;

	const text = `${failedProbesText}: ${own.last?.Text} (other instances: ${best.last?.Text})`;
	return { text, siblingWorks: works(best) };
}

/**
 * Returns whether the probes allow an ejected instance back: `no` keeps it out, `now` readmits it immediately, and
 * `later` leaves the decision to the counts and the ejection time.
 */
export function decideReadmission(
	own: ProbeState | undefined,
	siblings: readonly ProbeState[],
): "no" | "now" | "later" {
	if (own === undefined) return "later";
	if (siblings.length > 0 && siblings.every(({ hasFailedTwice }) => hasFailedTwice))
		return own.failures === 0 ? "now" : "later";

	const hasOnlyResponded = own.last?.State === "responds" && siblings.some(works);
	return own.failures > 0 || hasOnlyResponded ? "no" : "later";
}
