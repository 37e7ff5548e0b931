import { changedNames, sameVariables } from "./environment.ts";
import type { Wanted } from "./wanted.ts";

/**
 * Tracks the variables that the running command has (or the file, if there is no command), and decides whether new ones
 * must be applied.
 */
export class AppliedVariables {
	#applied: Wanted | undefined;
	/**
	 * Variables that were rejected because applying them failed, here or in another instance. The next change is
	 * attempted as usual.
	 */
	#refused: Wanted | undefined;
	#isForced = false;
	/** Whether a failed command may have partly applied a different set of variables. */
	#isUncertain = false;

	/** The variables that were applied last. */
	get last(): Wanted | undefined {
		return this.#applied;
	}

	/** See `force`. */
	get isForced(): boolean {
		return this.#isForced;
	}

	/** Sets whether the next variables are applied even if they are unchanged. */
	force(isForced: boolean): void {
		this.#isForced = isForced;
	}

	/** Returns whether `next` is available and needs to be applied. */
	differFrom(next: Wanted | undefined): next is Wanted {
		if (next === undefined) return false;
		if (this.#isForced) return true;
		if (this.#refused !== undefined && sameVariables(this.#refused.child, next.child)) return false;
		return this.#applied === undefined || this.#isUncertain || !sameVariables(this.#applied.child, next.child);
	}

	/** Returns why the variables must be applied, for the log. */
	reasonFor(next: Wanted): string {
		if (this.#isForced) return "the configuration was reloaded";
		if (this.#isUncertain) return "the previous change failed";
		return this.#applied === undefined ? "the file is not up to date" : changedNames(this.#applied.child, next.child);
	}

	apply(next: Wanted): void {
		this.#applied = next;
		this.#isUncertain = false;
		this.#refused = undefined;
	}

	/** Records that a command failed. After that, even a change back to the last applied variables must be applied. */
	invalidate(): void {
		this.#isUncertain = true;
		this.#refused = undefined;
	}

	/** Allows rejected variables to be tried again. */
	reconsider(): void {
		this.#refused = undefined;
	}

	/** Rejects these variables, so that the old ones stay in use until the next change. */
	refuse(next: Wanted): void {
		this.#refused = next;
		this.#isForced = false;
	}
}
