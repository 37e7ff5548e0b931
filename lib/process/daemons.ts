import { type Clock, pause } from "../env/index.ts";
import { signalProcess } from "./group.ts";
import { isProcessOne } from "./process-one.ts";
import { catchesSignal, hasProcessTable, listProcesses, readProcess } from "./process-table.ts";

const pollMs = 50;

/**
 * When running as process 1, forwards a stop signal to the daemons that commands have started, and waits for them to
 * exit. Otherwise the kernel would kill them in the middle of their requests as soon as we exit.
 */
export async function stopDaemons(signal: NodeJS.Signals, timeoutMs: number, clock: Clock): Promise<void> {
	if (!isProcessOne() || !hasProcessTable()) return;

	// A daemon's parent has exited, so process 1 has adopted it. Only daemons that have a handler for the signal can shut
	// down gracefully, so the others are not worth waiting for.
	const adopted = listProcesses().filter(({ pid, parent }) => parent === 1 && pid !== process.pid);
	const daemons = adopted.filter((daemon) => catchesSignal(daemon, signal));
	for (const { pid } of daemons) signalProcess(pid, signal);

	const deadlineMs = clock.monotonicMs() + timeoutMs;
	const isRunning = () => daemons.some(({ pid }) => readProcess(pid)?.isAlive === true);
	while (isRunning() && clock.monotonicMs() < deadlineMs) await pause(pollMs, clock);
}
