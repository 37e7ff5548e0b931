import type { InstanceProbe } from "../../../../lib/api/index.ts";
import type { Reading } from "./readings.ts";

const ranks = { pending: -1, fails: 0, responds: 1, works: 2 };
/** An application or its proxy returns these statuses while it is not ready yet. */
const startingStatuses = [502, 503, 504];
const badRequest = 400;

/** The reason why an instance fails its probe. Only `worse` is unlikely to resolve by itself. */
export interface ProbeObstacle {
	readonly kind: "pending" | "silent" | "starting" | "worse";
	readonly text: string;
}

export function bestProbe(probes: readonly (InstanceProbe | undefined)[]): InstanceProbe | undefined {
	const finished = probes.filter((probe) => probe !== undefined).filter(({ State }) => State !== "pending");
	return finished.toSorted((a, b) => ranks[b.State] - ranks[a.State])[0];
}

/** Compares an instance's probe with its route's baseline. Returns undefined if the result is at least as good. */
export function findProbeObstacle(
	{ Probe: probe, Reachable }: Pick<Reading, "Probe" | "Reachable">,
	before: InstanceProbe | undefined,
): ProbeObstacle | undefined {
	if (probe === undefined) return undefined;

	const { State, Status, Text } = probe;
	if (State === "pending") return { kind: "pending", text: Text };

	// Some applications always fail at the probed path. In that case, the visitors' requests decide.
	const failsAsBefore = State === "fails" && before?.State === "fails" && Status === before.Status;
	if (failsAsBefore && (Status !== undefined || Reachable === true)) return undefined;
	if (State === "fails" && Status === undefined) return { kind: "silent", text: Text };

	const text = before?.Status === undefined ? Text : `${Text} (before the deployment: ${before.Status})`;
	if (State === "fails" && (before === undefined || before.State === "fails")) return { kind: "starting", text };
	if (before === undefined) return undefined;

	// An API may have no front page, but a 400 means that it rejects the request itself, for example because of the Host
	// header.
	const isWorse = ranks[State] < ranks[before.State] || (Status === badRequest && before.Status !== badRequest);
	if (!isWorse) return undefined;
	return { kind: startingStatuses.includes(Status ?? 0) ? "starting" : "worse", text };
}
