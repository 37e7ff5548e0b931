import type { ClusterStatus } from "../protocol/api/index.ts";

/**
 * Returns whether a status has nothing to follow up. Time alone can change any other status, for example when a start
 * takes too long, or when a problem has lasted long enough for an incident.
 */
export function isSettled({ Status, Routes = [] }: ClusterStatus): boolean {
	return Status === "ok" && Routes.every(({ State }) => State === "ok");
}
