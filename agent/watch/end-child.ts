import { errorMessage } from "../../lib/errors.ts";
import { imageStopSignals } from "../../lib/process/process-one.ts";
import type { StopSpec, SupervisedProgram } from "../../lib/process/supervisor.ts";

/** Handlers and jobs get 5 seconds between SIGTERM and SIGKILL. Daemons that they have started keep running. */
export const jobStop = { scope: "descendants", killSignal: "SIGTERM", killTimeoutMs: 5_000 } as const satisfies Omit<
	StopSpec,
	"shell"
>;

/** Waits for a program, and stops it when `signal` is aborted. After a stop, resolves only when no process is left. */
export async function runUntil(program: SupervisedProgram, signal: AbortSignal) {
	// An image stops its program gracefully only with its own signal.
	const stop = () => void program.stop(imageStopSignals().find((name) => name === errorMessage(signal.reason)));
	signal.addEventListener("abort", stop, { once: true });
	if (signal.aborted) stop();

	const end = await program.exited;
	signal.removeEventListener("abort", stop);

	await program.cleanUp();
	return end;
}
