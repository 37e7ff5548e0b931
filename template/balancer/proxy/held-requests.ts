import { type Clock, pause } from "../../../lib/env/index.ts";
import { countersCommand, parseCounters, takesRequests } from "../../haproxy/index.ts";
import { backendNumber } from "./backends.ts";
import type { Snapshot } from "./snapshot.ts";

const pollMs = 100;
const waitMsMax = 15_000;

/**
 * Delays a reload while HAProxy holds requests for a route that has no instance at the moment. After a reload, such a
 * request would stay with the old process, which gets no new servers, so it would fail. Waits for at most 15 seconds,
 * the default hold time. Returns whether it had to wait. Throws the errors of `sendCommand`.
 */
export async function waitForHeldRequests(
	snapshots: () => readonly (Snapshot | undefined)[],
	sendCommand: (command: string) => Promise<string>,
	clock: Clock,
	signal: AbortSignal,
): Promise<boolean> {
	let hasWaited = false;
	const endMs = clock.monotonicMs() + waitMsMax;

	while (!signal.aborted && clock.monotonicMs() < endMs) {
		// Find the backends that may be holding requests. Identify them by number, because the running process may still
		// know a backend by the name from its previous rules.
		const holding = new Set<number | undefined>();
		for (const { route, backend } of snapshots().flatMap((each) => [...(each?.backends.values() ?? [])])) {
			const forwardsRequests = route?.isAvailable && route.redirectTo === undefined;
			if (!forwardsRequests || backend.servers.some(takesRequests)) continue;

			// The mTLS link to a new machine needs this very reload, so waiting for it would only make more requests fail.
			const needsLink = route.claims.some(({ instance }) => instance.Link?.way === "down");
			if (!needsLink) holding.add(backendNumber(backend.name));
		}
		if (holding.size === 0) break;

		const counters = parseCounters(await sendCommand(countersCommand));
		// A row without a server has the totals of a backend.
		const busyBackends = counters.filter(({ server, open }) => server === undefined && open > 0);
		if (!busyBackends.some(({ backend }) => holding.has(backendNumber(backend)))) break;

		hasWaited = true;
		await pause(pollMs, clock, signal);
	}

	return hasWaited;
}
