import { errorMessage } from "../../lib/errors.ts";
import { imageStopSignals } from "../../lib/process/process-one.ts";
import type { StopSpec, SupervisedProgram } from "../../lib/process/supervisor.ts";

/** Handlers and jobs get 5 seconds between SIGTERM and SIGKILL. Daemons that they have started keep running. */
export const jobStopSpec = {
	scope: "descendants",
	killSignal: "SIGTERM",
	killTimeoutMs: 5_000,
} as const satisfies Omit<StopSpec, "shell">;

/**
 * Waits for a program to exit, and stops it when `signal` is aborted. After a stop, resolves only when none of its
 * processes is left.
 */
export async function waitOrStop(program: SupervisedProgram, signal: AbortSignal) {
	// The nginx and HAProxy images are stopped with their own signals (SIGQUIT, SIGUSR1), so pass those on for a graceful
	// stop.
	const stop = () => void program.stop(imageStopSignals().find((name) => name === errorMessage(signal.reason)));
	signal.addEventListener("abort", stop, { once: true });
	if (signal.aborted) stop();

	const exit = await program.exited;
	signal.removeEventListener("abort", stop);

	await program.cleanUp();
	return exit;
}
