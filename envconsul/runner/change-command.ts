import { formatDuration } from "../../lib/duration.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { toInvocation } from "../../lib/process/command.ts";
import { exitAdvice } from "../../lib/process/start-failure.ts";
import type { Revision } from "./revision.ts";
import type { Surroundings } from "./system.ts";

/** After this time, a running command is reported, because it may hang. */
const slowMs = 60_000;

/** Runs the command of `-on-change exec=...`. */
export class ChangeCommand {
	readonly #surroundings: Surroundings;
	readonly #closing: AbortSignal;
	#running: { readonly program: { kill(): boolean }; readonly startedAtMs: number } | undefined;

	/** `closing` stops a running command, which may need time to undo its work. */
	constructor(surroundings: Surroundings, closing: AbortSignal) {
		this.#surroundings = surroundings;
		this.#closing = closing;
	}

	/** Says that the command has been running for long, if it has. */
	get delay(): string | undefined {
		const ranMs = this.#running && this.#surroundings.clock.monotonicMs() - this.#running.startedAtMs;
		return (ranMs ?? 0) >= slowMs ? "the -on-change command has been running for more than a minute" : undefined;
	}

	kill(why: string): void {
		if (this.#running?.program.kill())
			this.#surroundings.logger.warn(`killed the -on-change command with SIGKILL because ${why}`);
	}

	/**
	 * Runs the command once. Daemons that it starts are left running after it exits. When disco-env exits, a rollback
	 * first gets `killTimeoutMs` to finish, because the application would otherwise stay down.
	 *
	 * Errors: `COMMAND_FAILED`, `COMMAND_INTERRUPTED`, and those of `startProgram`.
	 */
	async run(line: string, { child: variables, config }: Revision, { isRollback = false }): Promise<void> {
		const { path, clock, logger, system } = this.#surroundings;
		const { timeoutMs, killTimeoutMs } = config.changeLimits;
		const command = { words: [line], killSignal: "SIGTERM", killTimeoutMs, splayMs: 0 } as const;

		const program = await system
			.startCommand({ command, variables, path, scope: "descendants", clock, logger })
			.catch((cause: unknown) => {
				throw new DiscoError(errorCode(cause) ?? "COMMAND_FAILED", `-on-change: ${errorMessage(cause)}`, { cause });
			});

		let stopReason = "";
		const stopAfter = (ms: number, reason: string) =>
			clock.after(ms, () => {
				stopReason ||= reason;
				void program.stop();
			});
		const timers = [stopAfter(timeoutMs, `did not finish within ${formatDuration(timeoutMs)} (exec.timeout)`)];
		const interrupt = () =>
			void timers.push(stopAfter(isRollback ? killTimeoutMs : 0, "was stopped, because disco-env is exiting"));

		this.#running = { program, startedAtMs: clock.monotonicMs() };
		this.#closing.addEventListener("abort", interrupt);
		if (this.#closing.aborted) interrupt();

		const { code, signal } = await program.exited;
		this.#closing.removeEventListener("abort", interrupt);
		for (const timer of timers) timer.cancel();
		await program.cleanUp();
		this.#running = undefined;

		if (program.wasAskedToExit) throw new DiscoError("COMMAND_INTERRUPTED", `the -on-change command ${stopReason}`);
		if (code === 0) return;

		const advice = exitAdvice(toInvocation({ text: line }), code, path);
		const message = `the -on-change command exited with ${signal ?? code}${advice}`;
		throw new DiscoError(signal === null ? "COMMAND_FAILED" : "COMMAND_INTERRUPTED", message);
	}
}
