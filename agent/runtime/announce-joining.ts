import type { Clock } from "../../lib/env/index.ts";
import type { Tool } from "../../protocol/api/index.ts";
import { arrivalMsMax, awaitsArrival, joiningTag } from "../../status/planned/arrivals.ts";

const pollMs = 1_000;
/** The other machines need a moment longer for their links to this one. */
const settleMs = 5_000;

interface Dependencies {
	readonly setTag: (name: string, value: string | undefined) => void;
	readonly tools: () => readonly Tool[];
	readonly clock: Clock;
}

/** Announces that this machine is joining, until its balancer serves or the time is up. Returns a stop function. */
export function announceJoining({ setTag, tools, clock }: Dependencies): () => void {
	const startMs = clock.monotonicMs();
	let unreadyMs = startMs;

	function check(): void {
		const nowMs = clock.monotonicMs();
		if (!tools().some(isServing)) unreadyMs = nowMs;

		if (nowMs - unreadyMs >= settleMs || nowMs - startMs >= arrivalMsMax) setTag(joiningTag, undefined);
		else timer = clock.after(pollMs, check);
	}

	setTag(joiningTag, "1");
	let timer = clock.after(pollMs, check);
	return () => timer.cancel();
}

function isServing({ Node, Ready, Routes }: Tool): boolean {
	return Ready && Routes !== undefined && !Routes.some((route) => awaitsArrival(route, Node, [Node]));
}
