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
 * - In trouble: each new text is loaded by a repair, which is a reload outside of any template change.
 */
export class ReloadState {
	isDue = false;
	readonly #clock: Clock;
	#trouble: (Trouble & { readonly sinceMs: number }) | undefined;
	/** The text with which the command has last succeeded. */
	#commandText: string | undefined;
	#repair: { readonly text: string; readonly count: number; atMs: number; isLoaded: boolean } | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** The trouble that has outlasted the grace period, and that no due reload can end. */
	get trouble(): Trouble | undefined {
		const lasts = this.#clock.monotonicMs() - (this.#trouble?.sinceMs ?? 0) >= graceMs;
		return lasts && !this.isDue ? this.#trouble : undefined;
	}

	/** Records the result of an attempt to update HAProxy. */
	observe(trouble: Trouble | undefined): void {
		const nowMs = this.#clock.monotonicMs();
		this.#trouble = trouble && { ...trouble, sinceMs: this.#trouble?.sinceMs ?? nowMs };
		if (trouble !== undefined || this.#repair === undefined) return;

		this.#repair.isLoaded = false;
		if (nowMs - this.#repair.atMs > 2 * repairPause.maxMs) this.#repair = undefined;
	}

	/** Records that a new process replies. If the trouble remains, another reload of the same text cannot help. */
	processReplaced(): void {
		if (this.#repair !== undefined) this.#repair.isLoaded = true;
	}

	/** Records that the template's command has loaded this text. */
	applied(text: string): void {
		this.isDue = false;
		this.#trouble = undefined;
		this.#commandText = text;
	}

	/** Returns whether HAProxy must be reloaded now. `text` is that of the file on the disk. */
	needsRepair(text: string): boolean {
		const kind = this.trouble?.kind;
		if (kind === undefined || (kind === "unseen" && text === this.#commandText)) return false;
		if (text !== this.#repair?.text) return true;

		const { count, atMs, isLoaded } = this.#repair;
		const canHelp = kind === "down" || (!isLoaded && count < repairsMax);
		return canHelp && this.#clock.monotonicMs() - atMs >= backoffMs(repairPause, count);
	}

	/** Runs a repair, and rejects with its error. */
	async repair(text: string, reload: () => Promise<void>): Promise<void> {
		const count = text === this.#repair?.text ? this.#repair.count + 1 : 1;
		const repair = { text, count, atMs: Number.POSITIVE_INFINITY, isLoaded: false };
		this.#repair = repair;

		try {
			await reload();
			this.#commandText = text;
		} finally {
			repair.atMs = this.#clock.monotonicMs();
		}
	}
}
