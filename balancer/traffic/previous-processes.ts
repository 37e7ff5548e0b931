import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { HaproxyMaster, ignoreNoReply, nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { type Counters, countersCommand, parseCounters } from "../../template/haproxy/index.ts";

/** The timeout for one HAProxy worker. A worker that is in the middle of exiting never responds. */
const workerTimeoutMs = 1_000;
/** The overall time limit, which leaves room for one retry after a worker has timed out. */
const totalTimeoutMs = 1_200;
const retryMs = 25;

/**
 * Returns the counters that show open requests in the old HAProxy processes that are left over from a reload. If
 * HAProxy does not reply, it retries and finally throws `TRAFFIC_UNKNOWN`. It cannot assume that no requests are open,
 * because the master is also silent while it reloads.
 */
export async function openInPreviousProcesses(masterSocket: string, clock: Clock): Promise<readonly Counters[]> {
	const endMs = clock.monotonicMs() + totalTimeoutMs;

	while (clock.monotonicMs() < endMs) {
		const counters = await readCounters(masterSocket).catch(ignoreNoReply);
		if (counters !== undefined) return counters.filter(({ open }) => open > 0);
		await pause(retryMs, clock);
	}
	throw new DiscoError("TRAFFIC_UNKNOWN", "the previous HAProxy processes did not return their counters");
}

async function readCounters(masterSocket: string): Promise<readonly Counters[]> {
	const workers = await new HaproxyMaster(nodeHaproxyClient, masterSocket).oldWorkers(workerTimeoutMs);

	const replies: string[] = [];
	for (const sendCommand of workers) replies.push(await sendCommand(countersCommand));
	return replies.flatMap((reply) => parseCounters(reply));
}
