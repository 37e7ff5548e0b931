import type { Clock } from "../../lib/env/index.ts";

/** How long trouble must last before it counts. The socket fails briefly whenever HAProxy is started or replaced. */
const graceMs = 900;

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
 * - `applied`: it needs no reload. Servers change through the Runtime API. After trouble with that, the command runs
 *   although the template has not changed.
 * - `newServers`: it has servers that the Runtime API could not apply, and that `verify` has to judge.
 * - `newStructure`: it has a change that only a reload can apply.
 *
 * In the last two phases, the template's command loads the file, with the runner's retries and its rollback.
 */
export type Phase = "applied" | "newServers" | "newStructure";

/** Knows what the file on the disk needs, and how long HAProxy has been in trouble. */
export class ReloadState {
	#phase: Phase = "applied";
	/** The last structure that HAProxy has not loaded although the reload seemed to succeed. */
	#ignoredStructure: string | undefined;
	/** The last text whose servers were rolled back, until the template writes again. */
	#rejectedText: string | undefined;
	readonly #clock: Clock;
	#trouble: (Trouble & { readonly sinceMs: number }) | undefined;
	#hasEverApplied = false;
	/** The text of the last reload, until HAProxy is in sync. Loading it again would not end the trouble. */
	#reloadedText: string | undefined;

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
		this.#rejectedText = undefined;
	}

	/** Records that the runner is about to roll this text back. */
	rollingBack(text: string): void {
		if (this.#phase === "newServers") this.#rejectedText = text;
	}

	hasRejected(text: string): boolean {
		return text === this.#rejectedText;
	}

	/** Records that a reload with this text has done all that it can. */
	reloaded(text: string): void {
		this.#reloadedText = text;
	}

	hasReloaded(text: string): boolean {
		return text === this.#reloadedText;
	}

	/** Records that the command has succeeded, but no new process has replied. */
	ignored(structure: string): void {
		this.#ignoredStructure = structure;
	}

	hasIgnored(structure: string): boolean {
		return structure === this.#ignoredStructure;
	}

	/** The trouble that has outlasted the grace period. While a reload is due, only a dead HAProxy counts. */
	get trouble(): Trouble | undefined {
		const lasts = this.#clock.monotonicMs() - (this.#trouble?.sinceMs ?? 0) >= graceMs;
		return lasts && (!this.isDue || this.#trouble?.kind === "down") ? this.#trouble : undefined;
	}

	/** Records the result of an attempt to update HAProxy. */
	observe(trouble: Trouble | undefined): void {
		this.#trouble = trouble && { ...trouble, sinceMs: this.#trouble?.sinceMs ?? this.#clock.monotonicMs() };
		if (trouble === undefined) this.#reloadedText = undefined;
	}

	/** Records that the file needs no reload any more. */
	applied(): void {
		this.#phase = "applied";
		this.#trouble = undefined;
		this.#hasEverApplied = true;
	}

	get hasEverApplied(): boolean {
		return this.#hasEverApplied;
	}
}
