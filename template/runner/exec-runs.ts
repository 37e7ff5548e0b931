import { DiscoError } from "../../lib/errors.ts";
import { CommandAttempts, classifyCommandError, explainExhaustedAttempts } from "../../lib/process/attempts.ts";
import { lastAttemptError } from "./commands.ts";
import { Retry } from "./retry.ts";
import type { ExecReport, Repair, RunnerSettings } from "./types.ts";

interface ExecOptions {
	/** Called when it is time to retry the command. */
	readonly onDue: () => void;
	readonly isStopping: () => boolean;
	readonly onError: (error: DiscoError) => void;
}

/** Notifies the `-exec` command or program of changes, and retries a command that has failed. */
export class ExecRuns {
	readonly #settings: RunnerSettings;
	readonly #options: ExecOptions;
	readonly retry: Retry;
	#attempts: CommandAttempts | undefined;
	// The progress of the first run: it has not begun (`none`), is in progress (`first`), or is over (`done`).
	#stage: "none" | "first" | "done" = "none";

	constructor(settings: RunnerSettings, options: ExecOptions) {
		this.#settings = settings;
		this.#options = options;
		this.retry = new Retry(settings.clock, options.onDue);
	}

	get hasStarted(): boolean {
		return this.#stage !== "none";
	}

	/**
	 * Returns the state for the status report. `isAwaited` is true during the first run of a command, when templates
	 * still count as waiting.
	 */
	report(): ExecReport {
		const { error, isExhausted } = this.retry;
		return { error, isExhausted, isAwaited: this.#settings.awaitsExec === true && this.#stage === "first" };
	}

	/**
	 * Called after each pass to start, reload or rerun the `-exec` command if necessary. A due retry is treated like a
	 * change. Returns false if the command failed or was skipped.
	 */
	async run(hasChanged: boolean, texts: readonly string[]): Promise<boolean> {
		const { clock, retriesCommands, execMark, onRendered } = this.#settings;
		const isFirst = this.#stage === "none";
		const isDue = hasChanged || this.retry.isDue;

		if (isFirst || hasChanged) {
			this.retry.endRepair();
			this.#attempts = new CommandAttempts({ clock, retries: retriesCommands, record: execMark?.recordFor(texts) });
			if (this.#attempts.isExhausted) return this.#skipExhausted();
		}
		if (isFirst) this.#stage = "first";
		if (isFirst || isDue) await this.#attempts?.begin();

		const error = await onRendered(isDue);
		this.#stage = "done";

		if (error !== undefined) await this.failed(error);
		else if (isFirst || isDue) {
			this.retry.reset();
			await execMark?.clear();
		}
		return error === undefined;
	}

	/** Makes the command due for a repair. */
	beginRepair(repair: Repair): void {
		const { clock, retriesCommands: retries } = this.#settings;
		this.#attempts = new CommandAttempts({ clock, retries });
		this.retry.beginRepair(repair);
	}

	/** Replaces `run` while not all templates are rendered. Changes must wait for that, but a repair must not. */
	async runEarlyRepair(): Promise<void> {
		if (!this.retry.isRepair || !this.retry.isDue) return;

		const error = await this.#settings.onEarlyRepair?.();
		if (error === undefined) this.retry.reset();
		else await this.failed(error);
	}

	/** Reports a failed command, and schedules its next attempt. */
	async failed(error: DiscoError): Promise<void> {
		const isStopping = this.#options.isStopping();
		this.#options.onError(error);

		const pauseMs = await this.#attempts?.end(isStopping ? "unknown" : classifyCommandError(error), {
			isEndless: this.retry.isRestart,
		});
		this.retry.failed(error, isStopping ? undefined : pauseMs);
		if (pauseMs === undefined && !isStopping) this.#settings.onError(lastAttemptError("exec"));
	}

	/**
	 * Skips the command because an earlier run of disco-template has used up its attempts for these texts, and reports
	 * that.
	 */
	async #skipExhausted(): Promise<false> {
		const reason = explainExhaustedAttempts(this.#settings.execMark?.path ?? "");
		const error = new DiscoError("COMMAND_EXHAUSTED", `exec: not running the command because ${reason}`);

		this.#stage = "done";
		this.retry.failed(error, undefined);
		this.#settings.onError(error);

		await this.#settings.onRendered(/* changed */ false, /* isSkipped */ true);
		return false;
	}

	close(): void {
		this.retry.reset();
	}
}
