import { type Clock, pause } from "../../lib/env/index.ts";
import { readSessions } from "../../lib/haproxy/index.ts";

const pollMs = 50;
/** The balancer at the other end of the mTLS link hands an undelivered request back within this time. */
const handBackMs = 2_500;
/** A connection attempt in a cluster can take four seconds. */
const attemptMsMax = 5_000;

/** A request or TCP connection that has passed its backend's rules, and may still be sent to another server. */
export interface UndeliveredRequest {
	/** The argument for `shutdown session`. HAProxy reuses it, but not `serial`. */
	readonly pointer: string;
	readonly serial: string;
	readonly backend: string;
	readonly retries: number;
	/** Whether it has reached another machine's balancer, which has neither responded nor handed it back. */
	readonly isAcrossLink: boolean;
}

/** Lists the undelivered requests of a worker. Throws the errors of `readSessions`. */
export async function readUndeliveredRequests(
	sendCommand: (command: string) => Promise<string>,
): Promise<readonly UndeliveredRequest[]> {
	return (await readSessions(sendCommand)).flatMap((stream) => {
		const { serverState, isConnecting } = stream;
		// The status cannot tell this, because it stays 425 after a request was handed back.
		const isAcrossLink = serverState === "EST" && stream.server.includes(".link-") && stream.awaitsResponse;
		if (!isConnecting && !isAcrossLink) return [];

		const { pointer, serial, backend, retries } = stream;
		return { pointer, serial, backend, retries, isAcrossLink };
	});
}

/**
 * Ends the requests that HAProxy is retrying in these backends, and returns their number. HAProxy applies no rule
 * between two attempts, and does not show a request's address, so any of them may now belong to another route. Waits
 * for the outcome of attempts that are in progress, and spares the requests that arrive meanwhile. Throws the errors of
 * `sendCommand`, and `HAPROXY_ANSWER` if the requests are unknown.
 */
export async function refuseRetryingRequests(
	backends: ReadonlySet<string>,
	sendCommand: (command: string) => Promise<string>,
	clock: Clock,
	signal: AbortSignal,
): Promise<number> {
	const list = () => readUndeliveredRequests(sendCommand);
	let undecided = (await list()).filter(({ backend }) => backends.has(backend));
	const retriesAtFirst = new Map(undecided.map(({ serial, retries }) => [serial, retries]));
	const startMs = clock.monotonicMs();

	const listAgain = async () => {
		await pause(pollMs, clock, signal);
		return (await list()).filter(({ serial }) => retriesAtFirst.has(serial));
	};

	let refusedCount = 0;
	while (undecided.length > 0 && !signal.aborted) {
		const waitedMs = clock.monotonicMs() - startMs;
		// A request across the link may have been delivered after its earlier retries, so only a new one counts.
		const hasFailed = ({ serial, retries, isAcrossLink }: UndeliveredRequest) =>
			isAcrossLink ? retries !== retriesAtFirst.get(serial) : retries > 0 || waitedMs > attemptMsMax;

		for (const { pointer, serial } of undecided.filter(hasFailed)) {
			await sendCommand(`shutdown session ${pointer}`);
			retriesAtFirst.delete(serial);
			refusedCount++;
		}

		const isOpen = ({ serial, isAcrossLink }: UndeliveredRequest) =>
			retriesAtFirst.has(serial) && !(isAcrossLink && waitedMs > handBackMs);
		if (!undecided.some(isOpen)) break;

		// One listing can miss a request that is between two attempts.
		undecided = await listAgain();
		if (undecided.length === 0) undecided = await listAgain();
	}

	return refusedCount;
}
