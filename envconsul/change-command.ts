import { formatDuration } from "../lib/duration.ts";
import { type Clock, pause } from "../lib/env/index.ts";
import { errorMessage } from "../lib/errors.ts";
import type { Logger } from "../lib/log/index.ts";
import { invocationOf } from "../lib/process/command.ts";
import { exitAdvice } from "../lib/process/start-failure.ts";
import type { SupervisedProgram } from "../lib/process/supervisor.ts";
import { startProgram } from "./child.ts";
import type { Config } from "./config.ts";
import type { Variables } from "./environment.ts";
import type { Outputs } from "./outputs.ts";
import type { Wanted } from "./wanted.ts";

/** The pauses before the retries. There are only a few, because each attempt with a bad value can cost requests. */
const retryPausesMs = [2_000, 6_000];

interface Dependencies {
	readonly path: string | undefined;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly outputs: Outputs;
}

interface Change {
	readonly line: string;
	readonly next: Wanted;
	readonly config: Config;
	/** Returns whether other variables are wanted by now. */
	readonly isSuperseded: () => boolean;
}

type Outcome = "applied" | "failed" | "abandoned";

/** Applies changes with the command of `-on-change exec=...`. */
export class ChangeCommand {
	readonly #dependencies: Dependencies;
	readonly #closing = new AbortController();
	#running: SupervisedProgram | undefined;
	#applying: Promise<Outcome> | undefined;
	#hasFailed = false;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Whether the last run has failed. */
	get hasFailed(): boolean {
		return this.#hasFailed;
	}

	/** Records that a restart of the child makes the failed command obsolete. */
	forgetFailure(): void {
		this.#hasFailed = false;
	}

	/** Writes the file and runs the command. After each failure, it restores the previous file. Errors: those of `Outputs.write`. */
	apply(change: Change): Promise<Outcome> {
		this.#applying = this.#apply(change);
		return this.#applying;
	}

	kill(): void {
		this.#running?.kill();
	}

	/** Stops a running command, which may need time to undo its work, and resolves when the previous file is restored. */
	async close(): Promise<void> {
		this.#closing.abort();
		await Promise.allSettled([this.#running?.stop(), this.#applying]);
	}

	async #apply({ line, next, config, isSuperseded }: Change): Promise<Outcome> {
		const { outputs, clock, logger } = this.#dependencies;
		const closing = this.#closing.signal;
		const pausesMs = config.once ? [] : [...retryPausesMs];

		do {
			const trial = await outputs.writeOnTrial(next, config);
			const failure = await this.#run(line, next.child, config.changeLimits);
			this.#hasFailed = failure !== undefined;
			if (failure === undefined) {
				await trial.commit();
				return "applied";
			}

			await trial.rollBack();
			if (closing.aborted) break;

			const pauseMs = pausesMs.shift();
			if (pauseMs === undefined) {
				logger.error(`${failure}; the change is not applied${config.once ? "" : ", waiting for the next one"}`);
				return "failed";
			}

			logger.error(`${failure}; retrying in ${formatDuration(pauseMs)}`);
			await pause(pauseMs, clock, closing);
		} while (!closing.aborted && !isSuperseded());

		return "abandoned";
	}

	/** Returns why the command has failed, or undefined after a success. Daemons that it has started keep running. */
	async #run(
		line: string,
		variables: Variables,
		{ timeoutMs, killTimeoutMs }: Config["changeLimits"],
	): Promise<string | undefined> {
		const { path, clock } = this.#dependencies;
		const command = { words: [line], killSignal: "SIGTERM", killTimeoutMs, splayMs: 0 } as const;

		let program: SupervisedProgram;
		try {
			program = await startProgram({ command, variables, path, scope: "descendants", clock });
		} catch (error) {
			return `-on-change: ${errorMessage(error)}`;
		}

		this.#running = program;
		if (this.#closing.signal.aborted) void program.stop();
		const timeout = clock.after(timeoutMs, () => void program.stop());
		const { code, signal } = await program.exited;
		timeout.cancel();
		await program.cleanUp();
		this.#running = undefined;

		if (program.wasAskedToEnd)
			return `the -on-change command did not end within ${formatDuration(timeoutMs)} (exec.timeout)`;
		if (code === 0) return undefined;
		return `the -on-change command ended with ${signal ?? code}${exitAdvice(invocationOf({ text: line }), code, path)}`;
	}
}
