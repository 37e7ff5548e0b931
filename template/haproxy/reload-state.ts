import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/env/index.ts";

/** How long trouble must last before it counts. The socket fails briefly whenever HAProxy is started or replaced. */
const graceMs = 900;
/** The pause between repairs with the same text. It starts again if HAProxy is in sync after twice the maximum. */
const repairPause = { firstMs: 1_000, maxMs: 60_000 };
/** The number of repairs with one text, unless HAProxy is down. A reload can disturb an HAProxy that serves. */
const repairsMax = 10;

/** The reason why HAProxy may not do what its file says. */
export interface Trouble {
	/**
	 * - `unseen`: the socket has never worked, so only the command's exit code is known.
	 * - `down`: the socket has worked, and now fails.
	 * - `differs`: HAProxy replies, but the Runtime API cannot give it the file's state.
	 */
	readonly kind: "unseen" | "down" | "differs";
	readonly text: string;
}

/**
 * Decides when HAProxy is reloaded. It is in one of three states:
 *
 * - In sync: servers change through the Runtime API.
 * - Due: the file has a new structure. The template's command loads it, with the usual retries and rollbacks.
 * - In trouble: a repair asks the runner for the command, although the template has not changed.
 */
export class ReloadState {
	isDue = false;
	readonly #clock: Clock;
	#trouble: (Trouble & { readonly sinceMs: number }) | undefined;
	/** The text with which the command has last succeeded. */
	#appliedText: string | undefined;
	/** The text for which the command was last due. */
	#commandText: string | undefined;
	#repair: { readonly text: string; readonly count: number; atMs: number; isLoaded: boolean } | undefined;
	/** Whether HAProxy has not been in sync since the last repair began. */
	#isRepairing = false;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** The trouble that has outlasted the grace period. While a reload is due, only a dead HAProxy counts. */
	get trouble(): Trouble | undefined {
		const lasts = this.#clock.monotonicMs() - (this.#trouble?.sinceMs ?? 0) >= graceMs;
		return lasts && (!this.isDue || this.#trouble?.kind === "down") ? this.#trouble : undefined;
	}

	/** Records the result of an attempt to update HAProxy. Returns true if it ends the trouble of a repair. */
	observe(trouble: Trouble | undefined): boolean {
		const nowMs = this.#clock.monotonicMs();
		this.#trouble = trouble && { ...trouble, sinceMs: this.#trouble?.sinceMs ?? nowMs };
		if (trouble !== undefined || this.#repair === undefined) return false;

		this.#repair.isLoaded = false;
		if (nowMs - this.#repair.atMs > 2 * repairPause.maxMs) this.#repair = undefined;

		const wasRepairing = this.#isRepairing;
		this.#isRepairing = false;
		return wasRepairing;
	}

	/** Records that a new process replies. If the trouble remains, another reload of the same text cannot help. */
	processReplaced(): void {
		if (this.#repair !== undefined) this.#repair.isLoaded = true;
	}

	/** Records that the template's command has loaded this text. */
	applied(text: string): void {
		this.isDue = false;
		this.#trouble = undefined;
		this.#appliedText = text;
		this.#commandText = text;
		if (this.#repair?.text === text) this.#repair.atMs = this.#clock.monotonicMs();
	}

	get hasEverApplied(): boolean {
		return this.#appliedText !== undefined;
	}

	hasApplied(text: string): boolean {
		return text === this.#appliedText;
	}

	/** Returns whether HAProxy must be reloaded now. `text` is that of the file on the disk. */
	needsRepair(text: string): boolean {
		const kind = this.trouble?.kind;
		if (kind === undefined) return false;
		if (kind === "unseen") return text !== this.#commandText;
		if (text !== this.#repair?.text) return true;

		const { count, atMs, isLoaded } = this.#repair;
		const canHelp = kind === "down" || (!isLoaded && count < repairsMax);
		return canHelp && this.#clock.monotonicMs() - atMs >= backoffMs(repairPause, count);
	}

	/** Records that the command is due for this text. Returns whether it repeats a repair that has not helped. */
	beginRepair(text: string): boolean {
		const count = text === this.#repair?.text ? this.#repair.count + 1 : 1;
		const isRepeat = count > 1 && this.#isRepairing && text === this.#commandText;

		this.#repair = { text, count, atMs: this.#clock.monotonicMs(), isLoaded: false };
		this.#commandText = text;
		this.#isRepairing = true;
		return isRepeat;
	}
}
