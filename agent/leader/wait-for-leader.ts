import type { Clock } from "../../lib/env/index.ts";

/** The longest time that a stopping server waits for the new leader. */
const newLeaderMsMax = 2_000;
const newLeaderPollMs = 10;

/** Waits until this server knows the new leader, so that it can forward its pending writes there. */
export async function waitForLeader(isLeaderKnown: () => boolean, clock: Clock): Promise<void> {
	const deadlineMs = clock.monotonicMs() + newLeaderMsMax;
	while (!isLeaderKnown() && clock.monotonicMs() < deadlineMs)
		await new Promise<void>((resolve) => void clock.after(newLeaderPollMs, resolve));
}
