import { type Clock, pause } from "../../lib/env/index.ts";
import type { Pacer } from "./template.ts";

/**
 * The length of a time slice. After each slice, a long-running template yields, so that signals and other work can be
 * handled.
 */
const sliceMs = 15;

/** Creates a pacer that measures slices with the clock. */
export function createPacer(clock: Clock): Pacer {
	let sliceEndMs = clock.monotonicMs() + sliceMs;
	return {
		isSliceOver: () => clock.monotonicMs() >= sliceEndMs,
		async startNextSlice() {
			await pause(0, clock);
			sliceEndMs = clock.monotonicMs() + sliceMs;
		},
	};
}
