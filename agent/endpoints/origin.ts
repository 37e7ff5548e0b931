import type { Clock } from "../../lib/env/index.ts";
import type { WriteOrigin } from "../state/index.ts";
import type { WriteOptions } from "./options.ts";

/** Returns the time, author and note of a write, which the history and the timeline show. */
export function createWriteOrigin({ author, note = "" }: WriteOptions, clock: Clock): WriteOrigin {
	const { name, isVerified } = author ?? { name: "", isVerified: true };
	const displayName = isVerified || name === "" ? name : `${name} (unverified)`;

	const origin = { timeMs: Math.floor(clock.nowMs()), author: displayName };
	return note === "" ? origin : { ...origin, note };
}
