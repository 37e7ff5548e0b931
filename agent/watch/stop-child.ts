import { errorMessage } from "../../lib/errors.ts";
import { imageStopSignals } from "../../lib/process/process-one.ts";
import type { StopSpec, SupervisedProgram } from "../../lib/process/supervisor.ts";

/**
 * How to stop a watch handler or the command of `disco lock`: send SIGTERM to it and its descendants, and SIGKILL 5
 * seconds later. Daemons that have detached from it keep running.
 */
export const jobStopSpec = {
	scope: "descendants",
	killSignal: "SIGTERM",
	killTimeoutMs: 5_000,
} as const satisfies Omit<StopSpec, "shell">;

/**
 * Waits for a program to exit, and stops it when `signal` is aborted. If it was stopped, this resolves only after all
 * of its processes have exited.
 */
export async function waitOrStop(program: SupervisedProgram, signal: AbortSignal) {
	const stop = () => {
		// The abort reason names the process signal that we received. Docker stops the nginx and HAProxy images with
		// special signals (SIGQUIT, SIGUSR1), which we forward so that the program shuts down gracefully. For any other
		// reason, the default signal is used.
		const forwardedSignal = imageStopSignals().find((name) => name === errorMessage(signal.reason));
		void program.stop(forwardedSignal);
	};
	signal.addEventListener("abort", stop, { once: true });
	if (signal.aborted) stop();

	const exit = await program.exited;
	signal.removeEventListener("abort", stop);

	await program.cleanUp();
	return exit;
}
