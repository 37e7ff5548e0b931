import { type Clock, pause } from "../env/index.ts";
import { signalProcess } from "./group.ts";
import { isProcessOne } from "./process-one.ts";
import { catches, hasProcessTable, listProcesses, readProcess } from "./process-table.ts";

const pollMs = 50;

/**
 * As process 1, passes a stop signal on to the daemons that commands have started, and waits for their end. Otherwise
 * the kernel would kill them together with us, in the middle of their requests.
 */
export async function stopDaemons(signal: NodeJS.Signals, timeoutMs: number, clock: Clock): Promise<void> {
	if (!isProcessOne() || !hasProcessTable()) return;

	const adopted = listProcesses().filter(({ pid, parent }) => parent === 1 && pid !== process.pid);
	const daemons = adopted.filter((daemon) => catches(daemon, signal));
	for (const { pid } of daemons) signalProcess(pid, signal);

	const deadlineMs = clock.monotonicMs() + timeoutMs;
	const isRunning = () => daemons.some(({ pid }) => readProcess(pid)?.isAlive === true);
	while (isRunning() && clock.monotonicMs() < deadlineMs) await pause(pollMs, clock);
}
