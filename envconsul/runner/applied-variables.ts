import { describeChangedVariables, sameVariables } from "../variables/environment.ts";
import type { DesiredVariables } from "./desired-variables.ts";

/**
 * Tracks the variables that were last applied to the running command (or to the file, if there is no command), and
 * decides whether new ones must be applied.
 */
export class AppliedVariables {
	#applied: DesiredVariables | undefined;
	/**
	 * Variables that failed to apply, here or in another disco-env process that shares the restart lock. They are not
	 * tried again, but any other set of variables is.
	 */
	#rejected: DesiredVariables | undefined;
	#isForced = false;
	/** Whether a failed command may have partly applied a different set of variables. */
	#isUncertain = false;

	/** The variables that were applied last. */
	get last(): DesiredVariables | undefined {
		return this.#applied;
	}

	/** Whether the next variables are applied even if they are unchanged, as is required after a configuration reload. */
	get isForced(): boolean {
		return this.#isForced;
	}

	/** Sets whether the next variables are applied even if they are unchanged. */
	setForced(isForced: boolean): void {
		this.#isForced = isForced;
	}

	/** Returns whether `next` is available and needs to be applied. */
	needsApplying(next: DesiredVariables | undefined): next is DesiredVariables {
		if (next === undefined) return false;
		if (this.#isForced) return true;
		if (this.#rejected !== undefined && sameVariables(this.#rejected.child, next.child)) return false;
		return this.#applied === undefined || this.#isUncertain || !sameVariables(this.#applied.child, next.child);
	}

	/** Returns why the variables must be applied, for the log. */
	reasonFor(next: DesiredVariables): string {
		if (this.#isForced) return "the configuration was reloaded";
		if (this.#isUncertain) return "the previous change failed";
		return this.#applied === undefined
			? "the file is not up to date"
			: describeChangedVariables(this.#applied.child, next.child);
	}

	/** Records that these variables have been applied. */
	apply(next: DesiredVariables): void {
		this.#applied = next;
		this.#isUncertain = false;
		this.#rejected = undefined;
	}

	/**
	 * Records that the `-on-change` command failed. It may have partly applied its variables, so even a change back to
	 * the last applied variables must be applied.
	 */
	invalidate(): void {
		this.#isUncertain = true;
		this.#rejected = undefined;
	}

	/** Allows rejected variables to be tried again. */
	clearRejection(): void {
		this.#rejected = undefined;
	}

	/** Rejects these variables, so that the old ones stay in use until the next change. */
	reject(next: DesiredVariables): void {
		this.#rejected = next;
		this.#isForced = false;
	}
}
