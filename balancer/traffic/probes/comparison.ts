import { failedProbesText } from "../../../protocol/routes/incidents.ts";
import type { InstanceProbes } from "./instance-probes.ts";

/**
 * A sibling is another instance of the same route. If its probe has also failed within `flakyMs`, the page may be
 * failing intermittently on all instances. It then takes `flakyFailuresMin` failures in a row to blame one instance.
 */
const flakyMs = 120_000;
const flakyFailuresMin = 6;
/** Instances that recover within this time of each other are considered to have recovered together. */
const recoveryMs = 1_000;

export type ProbeState = Pick<
	InstanceProbes,
	"last" | "failures" | "hasFailedTwice" | "sinceMs" | "endedAtMs" | "failedAtMs"
>;

/**
 * A probe `responds` if it got any response that is not a failure, including a 4xx. It `works` if it got a 2xx or 3xx.
 * A redirect loop ranks like a failure, because the other instance may have failed with the same loop.
 */
const responds = ({ last, failures }: ProbeState) => last !== undefined && failures === 0 && !last.IsLoop;
const works = ({ last }: ProbeState) => last?.State === "works";

/**
 * Compares an instance whose probes are failing with its siblings. Returns the evidence against it if a sibling has
 * done better since the failures began, and undefined otherwise.
 */
export function compareProbes(
	instance: ProbeState,
	siblings: readonly ProbeState[],
): { readonly text: string; readonly siblingWorks: boolean } | undefined {
	const hasNoRecentFailure = ({ failedAtMs }: ProbeState) => failedAtMs < instance.sinceMs - flakyMs;

	// Instances that failed together also recover together. So if a sibling has failed recently too, this instance's last
	// probe only counts if it started after the sibling had recovered.
	const lastProbeStartMs = instance.endedAtMs - (instance.last?.DurationMs ?? 0);
	const hasRecoveredFirst = ({ sinceMs }: ProbeState) => lastProbeStartMs > sinceMs + recoveryMs;

	const better = siblings.filter((sibling) => {
		const hasRespondedSince = responds(sibling) && sibling.endedAtMs >= instance.sinceMs;
		if (!hasRespondedSince) return false;
		return hasNoRecentFailure(sibling) || (instance.failures >= flakyFailuresMin && hasRecoveredFirst(sibling));
	});

	const best = better.find(works) ?? better[0];
	if (best === undefined) return undefined;

	const text = `${failedProbesText}: ${instance.last?.Text} (other instances: ${best.last?.Text})`;
	return { text, siblingWorks: works(best) };
}

/**
 * Returns whether the probes allow an ejected instance back: `no` keeps it out, `now` readmits it immediately, and
 * `later` leaves the decision to the counts and the ejection time.
 */
export function decideReadmission(
	instance: ProbeState | undefined,
	siblings: readonly ProbeState[],
): "no" | "now" | "later" {
	if (instance === undefined) return "later";

	// If all siblings are failing, there is no reason to keep the instance out, and it is needed if its own probe passes.
	const allSiblingsFail = siblings.length > 0 && siblings.every(({ hasFailedTwice }) => hasFailedTwice);
	if (allSiblingsFail) return instance.failures === 0 ? "now" : "later";

	// A 4xx response is not good enough if a sibling serves the same page successfully.
	const hasOnlyResponded = instance.last?.State === "responds" && siblings.some(works);
	return instance.failures > 0 || hasOnlyResponded ? "no" : "later";
}
