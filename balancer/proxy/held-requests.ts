import { type Clock, pause } from "../../lib/env/index.ts";
import { backendNumber } from "../../protocol/routes/backend-number.ts";
import { type Counters, countersCommand, parseCounters, takesRequests } from "../../template/haproxy/index.ts";
import { holdSecondsDefault, holdSecondsMax } from "../options/hold.ts";
import { accessChecksum } from "./backends.ts";
import type { Snapshot } from "./snapshot.ts";

const pollMs = 100;

const isServing = ({ server, inRotation }: Counters) => server !== undefined && server !== "hold" && inRotation;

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
		const holding = snapshots().flatMap((snapshot) => (snapshot ? findHolding(snapshot, waitedMs) : []));
		if (holding.length === 0) break;

		const counters = parseCounters(await sendCommand(countersCommand));
		// A row without a server has the totals of a backend.
		const busyBackends = counters.filter(({ server, open }) => server === undefined && open > 0);
		const serving = new Set(counters.filter(isServing).map(({ backend }) => backend));
		const isHolding = ({ backend }: Counters) =>
			holding.some(({ number, name, hasServers }) => {
				// Under other access rules, the running backend may never get the servers that are starting.
				const awaitsStart = accessChecksum(name) === accessChecksum(backend) && !serving.has(backend);
				return number === backendNumber(backend) && (!hasServers || awaitsStart);
			});
		if (!busyBackends.some(isHolding)) break;

		hasWaited = true;
		await pause(pollMs, clock, signal);
	}

	return hasWaited;
}

/**
 * Returns the backends that may still be holding a request from before the wait. Identifies them by number, because the
 * running process may know a backend by the name from its previous rules.
 */
function findHolding({ backends, held }: Snapshot, waitedMs: number) {
	return [...backends].flatMap(([number, { route, backend }]) => {
		if (route === undefined || route.redirectTo !== undefined) return [];

		// Servers that start down may still be down, and a replaced process runs no checks.
		const active = backend.servers.filter(takesRequests);
		if (!active.every(({ startsDown }) => startsDown)) return [];

		// The mTLS link to a new machine needs this very reload, so waiting for it would only make more requests fail.
		if (route.claims.some(({ instance }) => instance.Link?.way === "down")) return [];

		const routeSeconds = route.isAvailable ? (route.options.hold ?? holdSecondsDefault) : 0;
		const holdSeconds = held.has(number) ? holdSecondsMax : routeSeconds;
		return waitedMs < 1_000 * holdSeconds ? { number, name: backend.name, hasServers: active.length > 0 } : [];
	});
}
