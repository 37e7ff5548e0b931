import { type Clock, pause } from "../../../lib/env/index.ts";
import { countersCommand, parseCounters, takesRequests } from "../../haproxy/index.ts";
import { backendNumber } from "./backends.ts";
import type { Snapshot } from "./snapshot.ts";

const pollMs = 100;
const waitMsMax = 15_000;

/**
 * Waits until no request is held for a route whose instances are gone, but at most for the default hold time. After a
 * reload, such a request would stay with the old process, which gets no new servers. Returns whether it had to wait.
 * Errors: those of `ask`.
 */
export async function heldRequestsEnded(
	snapshots: () => readonly (Snapshot | undefined)[],
	ask: (command: string) => Promise<string>,
	clock: Clock,
	signal: AbortSignal,
): Promise<boolean> {
	let hasWaited = false;
	const endMs = clock.monotonicMs() + waitMsMax;

	while (!signal.aborted && clock.monotonicMs() < endMs) {
		// Compare backends by number, because the running process may still have the name from the previous rules.
		const holding = new Set<number | undefined>();
		for (const { route, backend } of snapshots().flatMap((each) => [...(each?.backends.values() ?? [])])) {
			if (!route?.isAvailable || route.redirectTo !== undefined || backend.servers.some(takesRequests)) continue;
			// The link to a new machine needs this very reload, so waiting would only make more requests fail.
			if (!route.claims.some(({ instance }) => instance.Link?.way === "down")) holding.add(backendNumber(backend.name));
		}
		if (holding.size === 0) break;

		const counters = parseCounters(await ask(countersCommand));
		const busy = counters.filter(({ server, open }) => server === undefined && open > 0);
		if (!busy.some(({ backend }) => holding.has(backendNumber(backend)))) break;

		hasWaited = true;
		await pause(pollMs, clock, signal);
	}

	return hasWaited;
}
