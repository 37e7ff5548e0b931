import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { HaproxyMaster, ignoreSilence, nodeHaproxyClient } from "../../../lib/haproxy/index.ts";
import { type Counters, countersCommand, parseCounters } from "../../haproxy/index.ts";

/** A process that is just exiting never responds. */
const workerTimeoutMs = 1_000;
/** This allows another attempt after such a process. */
const patienceMs = 1_200;
const retryMs = 25;

/**
 * Returns the counters with open requests in the HAProxy processes from before a reload. Silence does not mean that there
 * are none, because the master is also silent while it reloads. Error: `TRAFFIC_UNKNOWN`.
 */
export async function openInPreviousProcesses(masterSocket: string, clock: Clock): Promise<readonly Counters[]> {
	const endMs = clock.monotonicMs() + patienceMs;

	while (clock.monotonicMs() < endMs) {
		const counters = await readCounters(masterSocket).catch(ignoreSilence);
		if (counters !== undefined) return counters.filter(({ open }) => open > 0);
		await pause(retryMs, clock);
	}
	throw new DiscoError("TRAFFIC_UNKNOWN", "HAProxy's previous processes have sent no counters");
}

async function readCounters(masterSocket: string): Promise<readonly Counters[]> {
	const workers = await new HaproxyMaster(nodeHaproxyClient, masterSocket).oldWorkers(workerTimeoutMs);

	const replies: string[] = [];
	for (const ask of workers) replies.push(await ask(countersCommand));
	return replies.flatMap((reply) => parseCounters(reply));
}
