import type { ClusterStatus, ProblemCode } from "../protocol/api/index.ts";

/** The warnings that waiting cannot cure, and that do not keep a machine from serving. */
const lastingCodes: readonly ProblemCode[] = [
	...(["disk-low", "backup-old", "backup-failed", "notify-failed", "leases-unavailable"] as const),
	...(["version-differs", "servers-even", "deploy-missed", "port-unpublished", "service-shared"] as const),
];

/** Returns whether the cluster is as healthy as waiting can make it, as after a machine's start. */
export function isReady({ Status, Counts, Overview }: ClusterStatus): boolean {
	if (Status !== "warning") return Status === "ok";

	// Two servers never have a spare one. If a third has failed, other problems say so.
	const isLasting = (code: string) =>
		lastingCodes.some((each) => each === code) || (code === "no-spare-server" && Overview?.Servers.length === 2);
	return Object.keys(Counts).every(isLasting);
}
