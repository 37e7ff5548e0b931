/**
 * Decides whether a container of a new version may be stopped. A stop during a conversion could leave data that no
 * version can read. There is one method for each reason to stop it.
 */
import { errorCode } from "../../lib/errors.ts";
import type { Context } from "../context.ts";
import { type Container, isInFirstRun, type LogLine } from "../plan/container.ts";
import { keepsWrittenData, mayKeepNewImage } from "../plan/keep-rule.ts";
import { LogProgress, progressMs } from "../plan/log-progress.ts";
import { readContainers, type Target } from "./target.ts";
import { WriteWatch } from "./write-watch.ts";

/** A busy container gets more time in steps of this length. */
export const extensionMs = 10_000;

/** Why a container gets more time. */
interface Reprieve {
	/** Whether its log shows progress. Otherwise, its files do. */
	readonly isLogging: boolean;
	readonly lines: readonly LogLine[];
}

/** Guards the new version of one service on one host. */
export class StopGuard {
	readonly writes: WriteWatch;
	readonly #target: Target;
	readonly #context: Context;
	/** By container ID. */
	readonly #progress = new Map<string, LogProgress>();
	/** The IDs of the containers whose files were the reason for their last reprieve. */
	readonly #writing = new Set<string>();
	/** When a conversion that Ctrl-C has waited for was first seen to be over. */
	#conversionEndMs: number | undefined;

	constructor(target: Target, context: Context) {
		this.#target = target;
		this.#context = context;
		this.writes = new WriteWatch(target, context);
	}

	/** Takes note of a container's latest health checks. */
	observe(container: Container): void {
		// A database may log nothing but refused checks while it recovers, and no visitor waits for it directly.
		if (this.#target.servesVisitors) this.#progressOf(container).addChecks(container);
	}

	/** Returns why a container whose time is up must not be stopped yet, or undefined if it may be. */
	async findReprieve(container: Container): Promise<Reprieve | undefined> {
		const lines = await this.#readRecentLog(container);
		const isLogging = this.#progressOf(container).isShownBy(lines);
		if (!isInFirstRun(container)) return undefined;

		// A program can convert in silence, but not without writing. One that has just finished gets one more step.
		const wasWriting = this.#writing.delete(container.Id);
		const isWriting = await this.writes.mustKeepRunning([container]);
		if (isWriting) this.#writing.add(container.Id);
		return isLogging || wasWriting || isWriting ? { isLogging, lines } : undefined;
	}

	/** A service that may keep its new image is awaited in any case, because it may begin to write at any moment. */
	async mayStopAfterInterruption(containers: readonly Container[]): Promise<boolean> {
		if (mayKeepNewImage(this.#target) || (await this.writes.mustKeepRunning(containers))) return false;
		const [container] = containers;
		if (!this.writes.hasSeenConversion || container === undefined || !(await this.writes.listens(container)))
			return true;

		// A conversion has just ended, and the probes decide whether the new version stays on its data.
		const nowMs = this.#context.clock.monotonicMs();
		this.#conversionEndMs ??= nowMs;
		return nowMs - this.#conversionEndMs >= extensionMs;
	}

	/** Returns whether the previous version may replace these containers. With `keepsWrites`, any write forbids that. */
	async mayReplaceAfterFailure(
		added: readonly Container[],
		{ keepsWrites, isStarting }: Readonly<Record<"keepsWrites" | "isStarting", boolean>>,
	): Promise<boolean> {
		const { writes } = this;
		if (keepsWrites) {
			if (isStarting) await writes.awaitFirstWrite(added);
			return !(await writes.hasWritten(added));
		}

		if (this.#target.service.failureAction === "rollback" || keepsWrittenData(this.#target)) return true;
		if (isStarting) return !(await writes.mustKeepRunning(added));

		// Ctrl-C is no reason to give converted data to the older image, if the new one works.
		return !(writes.hasSeenConversion && this.#context.signal.aborted && added.every(isInFirstRun));
	}

	/** Returns whether a rollback may remove the containers of a service that has replaced none. */
	async mayRemoveAfterFailure(containers: readonly Container[], isStarting: boolean): Promise<boolean> {
		const mayStay = keepsWrittenData(this.#target) || (isStarting && this.#target.service.failureAction !== "rollback");
		return !mayStay || !(await this.writes.mustKeepRunning(containers));
	}

	/**
	 * Returns a container that a later command must not replace: it is in its first run, neither listens nor is healthy,
	 * and has written to its data.
	 */
	async findConverting(): Promise<Container | undefined> {
		for (const container of (await readContainers(this.#target)).filter(isInFirstRun)) {
			const { Health } = container.State;
			if (Health?.Status === "healthy") continue;

			// If the image cannot tell whether it listens, only a health check can show that it is not ready.
			const listens = await this.writes.listens(container);
			const isUnready = listens === false || (listens === undefined && Health !== undefined);
			if (isUnready && (await this.writes.mustKeepRunning([container]))) return container;
		}
		return undefined;
	}

	#progressOf({ Id }: Container): LogProgress {
		const progress = this.#progress.get(Id) ?? new LogProgress();
		this.#progress.set(Id, progress);
		return progress;
	}

	async #readRecentLog(container: Container): Promise<readonly LogLine[]> {
		const { engine } = this.#target.host;
		const sinceMs = (await engine.nowMs()) - progressMs;
		return engine.lastLogLines(container.Id, sinceMs).catch((error: unknown) => {
			// Some logging drivers cannot be read.
			if (errorCode(error) !== "DOCKER_REFUSED") throw error;
			return [];
		});
	}
}
