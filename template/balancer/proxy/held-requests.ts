import { type Clock, pause } from "../../../lib/env/index.ts";
import { countersCommand, parseCounters, takesRequests } from "../../haproxy/index.ts";
import { holdSecondsDefault, holdSecondsMax } from "../options/hold.ts";
import { backendNumber } from "./backends.ts";
import type { Snapshot } from "./snapshot.ts";

const pollMs = 100;

/**
 * Delays a reload while HAProxy holds requests for a route that has no instance at the moment. After a reload, such a
 * request would stay with the old process, which gets no new servers, so it would fail. Waits for at most the
 * route's hold time. Returns whether it had to wait. Throws the errors of `sendCommand`.
 */
export async function waitForHeldRequests(
	snapshots: () => readonly (Snapshot | undefined)[],
	sendCommand: (command: string) => Promise<string>,
	clock: Clock,
	signal: AbortSignal,
): Promise<boolean> {
	let hasWaited = false;
	const startMs = clock.monotonicMs();

	while (!signal.aborted) {
		const waitedMs = clock.monotonicMs() - startMs;
		const holding = new Set(snapshots().flatMap((snapshot) => (snapshot ? findHolding(snapshot, waitedMs) : [])));
		if (holding.size === 0) break;

		const counters = parseCounters(await sendCommand(countersCommand));
		// A row without a server has the totals of a backend.
		const busyBackends = counters.filter(({ server, open }) => server === undefined && open > 0);
		if (!busyBackends.some(({ backend }) => holding.has(backendNumber(backend) ?? -1))) break;

		hasWaited = true;
		await pause(pollMs, clock, signal);
	}

	return hasWaited;
}

/**
 * Returns the backends that may still be holding a request from before the wait. Identifies them by number, because the
 * running process may know a backend by the name from its previous rules.
 */
function findHolding({ backends, held }: Snapshot, waitedMs: number): readonly number[] {
	return [...backends].flatMap(([number, { route, backend }]) => {
		if (route === undefined || route.redirectTo !== undefined || backend.servers.some(takesRequests)) return [];

		// The mTLS link to a new machine needs this very reload, so waiting for it would only make more requests fail.
		if (route.claims.some(({ instance }) => instance.Link?.way === "down")) return [];

		const routeSeconds = route.isAvailable ? (route.options.hold ?? holdSecondsDefault) : 0;
		const holdSeconds = held.has(number) ? holdSecondsMax : routeSeconds;
		return waitedMs < 1_000 * holdSeconds ? number : [];
	});
}
