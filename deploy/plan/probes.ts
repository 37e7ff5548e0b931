import type { InstanceProbe } from "../../protocol/api/index.ts";
import type { Reading } from "./readings.ts";

/**
 * Orders the states of a probe, which is a test request from a balancer to an instance, from worst to best. `responds`
 * means that the response, such as a 404, does not show whether the instance works.
 */
const stateRanks = { pending: -1, fails: 0, responds: 1, works: 2 };
/** An application or its proxy returns these statuses while it is not ready yet. */
const startingStatuses = [502, 503, 504];
const badRequest = 400;
/** How long an instance may respond worse than before the deployment. This allows for a cold start. */
export const worseMsMax = 10_000;

/**
 * The reason why an instance has not passed its probe. `kind` is one of:
 * - `pending`: the probe has not finished.
 * - `silent`: the instance sent no HTTP response.
 * - `starting`: it returned an error, but may just be starting up.
 * - `worse`: its response is worse than before the deployment. Only this kind is unlikely to resolve by itself.
 */
export interface ProbeObstacle {
	readonly kind: "pending" | "silent" | "starting" | "worse";
	readonly text: string;
}

export function bestProbe(probes: readonly (InstanceProbe | undefined)[]): InstanceProbe | undefined {
	const finished = probes.filter((probe) => probe !== undefined).filter(({ State }) => State !== "pending");
	return finished.toSorted((a, b) => stateRanks[b.State] - stateRanks[a.State])[0];
}

/**
 * Compares an instance's probe with the result from before the deployment. Returns undefined if the new result is at
 * least as good.
 */
export function findProbeObstacle(
	{ Probe: probe, Reachable }: Pick<Reading, "Probe" | "Reachable">,
	before: InstanceProbe | undefined,
): ProbeObstacle | undefined {
	if (probe === undefined) return undefined;

	const { State, Status, Text } = probe;
	if (State === "pending") return { kind: "pending", text: Text };

	// Some applications always fail at the probed path. If the instance is reachable and fails in the same way as before,
	// it passes here, and is judged only by the real traffic.
	const failsAsBefore = State === "fails" && before?.State === "fails" && Status === before.Status;
	if (failsAsBefore && (Status !== undefined || Reachable === true)) return undefined;
	if (State === "fails" && Status === undefined) return { kind: "silent", text: Text };

	const text = before?.Status === undefined ? Text : `${Text} (before the deployment: ${before.Status})`;
	// Without an earlier success to compare with, an error may be part of a normal startup.
	if (State === "fails" && (before === undefined || before.State === "fails")) return { kind: "starting", text };
	if (before === undefined) return undefined;

	// A 400 ranks the same as a 404. But while a 404 is normal for an API without a front page, a new 400 means that the
	// instance rejects the request itself, for example because of its Host header.
	const isWorse =
		stateRanks[State] < stateRanks[before.State] || (Status === badRequest && before.Status !== badRequest);
	if (!isWorse) return undefined;
	return { kind: startingStatuses.includes(Status ?? 0) ? "starting" : "worse", text };
}
