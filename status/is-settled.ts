import type { Verdict } from "../protocol/api/index.ts";

/**
 * Returns whether a verdict has nothing to follow up. Time alone can change any other verdict, for example when a start
 * takes too long, or when a problem has lasted long enough for an incident.
 */
export function isSettled({ Status, Routes = [] }: Verdict): boolean {
	return Status === "ok" && Routes.every(({ State }) => State === "ok");
}
