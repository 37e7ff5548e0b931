import type { ApplierSettings, Observation, Purpose } from "../../lib/apply/steps.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { TemplateState } from "./template-state.ts";

/** A command that runs for longer counts as slow: its templates are reported as waiting. */
export const slowCommandMs = 2_000;

/** What the templates' commands and `-exec` get from the runner. */
export interface CommandContext extends Pick<ApplierSettings<unknown>, "clock" | "retries" | "once" | "onDue"> {
	/** Called with each failure, and with the templates whose `error_fatal` applies to it. */
	readonly onFailure: (error: DiscoError, purpose: Purpose, states: readonly TemplateState[]) => void;
	/** Called with errors that only need to be logged. */
	readonly onNotice: (error: DiscoError) => void;
}

export function isSameList(one: readonly unknown[], other: readonly unknown[]): boolean {
	return one.length === other.length && one.every((each, at) => each === other[at]);
}

/** Combines what is seen of several files. Those of which nothing is known do not count. */
export function mostUrgent(observations: readonly Observation[]): Observation {
	return (["down", "differs", "current"] as const).find((each) => observations.includes(each)) ?? "unknown";
}

export function lastAttemptError(name: string): DiscoError {
	return new DiscoError("COMMAND_EXHAUSTED", `${name}: the command will not run again until the next change`);
}
