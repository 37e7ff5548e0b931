import { changedNames, sameVariables } from "./environment.ts";
import type { Wanted } from "./wanted.ts";

/** The variables of the running command, or of the file if there is no command, compared with those that they should have. */
export class AppliedVariables {
	#applied: Wanted | undefined;
	/** Variables that were not applied, because that failed here or in other programs. The next change is applied again. */
	#refused: Wanted | undefined;
	#isForced = false;
	/** Whether a failed command may have applied a part of other variables. */
	#isUncertain = false;

	/** The variables that were applied last. */
	get last(): Wanted | undefined {
		return this.#applied;
	}

	/** See `force`. */
	get isForced(): boolean {
		return this.#isForced;
	}

	/** Sets whether the next variables are applied even if they are equal. */
	force(isForced: boolean): void {
		this.#isForced = isForced;
	}

	/** Returns whether the variables are known and must be applied. */
	differFrom(next: Wanted | undefined): next is Wanted {
		if (next === undefined) return false;
		if (this.#isForced) return true;
		if (this.#refused !== undefined && sameVariables(this.#refused.child, next.child)) return false;
		return this.#applied === undefined || this.#isUncertain || !sameVariables(this.#applied.child, next.child);
	}

	/** Returns why the variables must be applied, for the log. */
	reasonFor(next: Wanted): string {
		if (this.#isForced) return "the configuration was read again";
		if (this.#isUncertain) return "the previous change has failed";
		return this.#applied === undefined ? "the file is not up to date" : changedNames(this.#applied.child, next.child);
	}

	apply(next: Wanted): void {
		this.#applied = next;
		this.#isUncertain = false;
		this.#refused = undefined;
	}

	/** Records that a command has failed, so that even a return to the last variables must be applied. */
	invalidate(): void {
		this.#isUncertain = true;
		this.#refused = undefined;
	}

	/** Lets variables that were refused be applied after all. */
	reconsider(): void {
		this.#refused = undefined;
	}

	/** Keeps the old variables until there are others than these. */
	refuse(next: Wanted): void {
		this.#refused = next;
		this.#isForced = false;
	}
}
