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
 * Describes the file on the disk:
 *
 * - `applied`: it needs no reload. Servers change through the Runtime API. After trouble with that, a repair asks the
 *   runner for the command, although the template has not changed.
 * - `newServers`: it has servers that the Runtime API could not apply, and that `verify` has to judge.
 * - `newStructure`: it has a change that only a reload can apply.
 *
 * In the last two phases, the template's command loads the file, with the runner's retries and its rollback.
 */
export type Phase = "applied" | "newServers" | "newStructure";

/** Decides when HAProxy is reloaded. */
export class ReloadState {
	#phase: Phase = "applied";
	/** Whether a new process would show that a failed command has loaded the file after all. */
	#mayLoadLate = false;
	/** The last structure that HAProxy has not loaded although the reload seemed to succeed. */
	#ignoredStructure: string | undefined;
	/** The last text whose servers were rolled back, until the template writes again. */
	#rejectedText: string | undefined;
	/** The findings that the runner has not received yet. */
	readonly #news = new Set<"recovered" | "loaded">();
	readonly #clock: Clock;
	#trouble: (Trouble & { readonly sinceMs: number }) | undefined;
	#hasEverApplied = false;
	/** The text for which the command was last due. */
	#commandText: string | undefined;
	#repair: { readonly text: string; readonly count: number; atMs: number; isLoaded: boolean } | undefined;
	/** Whether HAProxy has not been in sync since the last repair began. */
	#isRepairing = false;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	get phase(): Phase {
		return this.#phase;
	}

	/** Whether the template's command has to load the file. */
	get isDue(): boolean {
		return this.#phase !== "applied";
	}

	/** Records that a file was written. A new structure stays due when its servers change. */
	written(phase: Phase): void {
		if (this.#phase !== "newStructure" && phase !== "applied") this.#phase = phase;
		this.#mayLoadLate ||= this.isDue;
		this.#rejectedText = undefined;
	}

	/** Records that the runner is about to roll this text back. */
	rollingBack(text: string): void {
		if (this.#phase === "newServers") this.#rejectedText = text;
	}

	hasRejected(text: string): boolean {
		return text === this.#rejectedText;
	}

	/** Records that a new process has replied after the command. */
	confirmed(): void {
		this.#mayLoadLate = false;
		this.#news.delete("loaded");
	}

	/** Records that the command has succeeded, but no new process has replied. */
	ignored(structure: string): void {
		this.#ignoredStructure = structure;
	}

	hasIgnored(structure: string): boolean {
		return structure === this.#ignoredStructure;
	}

	get hasNews(): boolean {
		return this.#news.size > 0;
	}

	/** Returns each finding once. */
	takeNews(): readonly ("recovered" | "loaded")[] {
		const news = (["recovered", "loaded"] as const).filter((each) => this.#news.has(each));
		this.#news.clear();
		return news;
	}

	/** The trouble that has outlasted the grace period. While a reload is due, only a dead HAProxy counts. */
	get trouble(): Trouble | undefined {
		const lasts = this.#clock.monotonicMs() - (this.#trouble?.sinceMs ?? 0) >= graceMs;
		return lasts && (!this.isDue || this.#trouble?.kind === "down") ? this.#trouble : undefined;
	}

	/** Records the result of an attempt to update HAProxy. */
	observe(trouble: Trouble | undefined): void {
		const nowMs = this.#clock.monotonicMs();
		this.#trouble = trouble && { ...trouble, sinceMs: this.#trouble?.sinceMs ?? nowMs };
		if (trouble !== undefined || this.#repair === undefined) return;

		this.#repair.isLoaded = false;
		if (nowMs - this.#repair.atMs > 2 * repairPause.maxMs) this.#repair = undefined;

		if (this.#isRepairing) this.#news.add("recovered");
		this.#isRepairing = false;
	}

	/** Records that a new process replies. If the trouble remains, another reload of the same text cannot help. */
	processReplaced(): void {
		if (this.#repair !== undefined) this.#repair.isLoaded = true;
		if (this.#mayLoadLate) this.#news.add("loaded");
		this.#mayLoadLate = false;
	}

	/** Records that the template's command has loaded this text. */
	applied(text: string): void {
		this.#phase = "applied";
		this.#trouble = undefined;
		this.#hasEverApplied = true;
		this.#commandText = text;
		if (this.#repair?.text === text) this.#repair.atMs = this.#clock.monotonicMs();
	}

	get hasEverApplied(): boolean {
		return this.#hasEverApplied;
	}

	get hasRepaired(): boolean {
		return this.#repair !== undefined;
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
