import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { ChildExitStatus } from "../../lib/process/supervisor.ts";
import { describeChangedVariables, sameVariables } from "../variables/environment.ts";
import type { Revision } from "./revision.ts";

/** A program that fails this soon after a change is taken to have refused its new variables. */
const trialMs = 10_000;

/** Other signals come from outside, and say nothing about the variables. */
const crashSignals: ReadonlySet<string> = new Set(["SIGABRT", "SIGBUS", "SIGFPE", "SIGILL", "SIGSEGV", "SIGTRAP"]);
/** What a shell reports if somebody has stopped its program with SIGINT or SIGTERM. */
const stopCodes: ReadonlySet<number | null> = new Set([0, 130, 143]);

/** The first seconds after a change, in which the program may still go back to its previous variables. */
export interface Trial {
	readonly tried: Revision;
	readonly previous: Revision;
	readonly endMs: number;
}

/** The program has exited with an error during a trial. */
export class FailedTrial extends DiscoError {
	readonly trial: Trial;

	constructor(trial: Trial, name: string, { code, signal }: ChildExitStatus) {
		const change = describeChangedVariables(trial.previous.child, trial.tried.child);
		const failure = `${name} exited with ${signal ?? `status ${code}`} after ${change}`;
		super("COMMAND_FAILED", `${failure}, so it gets its previous variables; correct the new ones`);
		this.trial = trial;
	}
}

/** Returns the trial of a change from `given`, or undefined if there is nothing to go back to. */
export function beginTrial(tried: Revision, given: Revision | undefined, last: Trial | undefined, clock: Clock) {
	// With -ready, the failed instance stays down and halts the rollout, so that it can try each fix for the others.
	const { compat, once, rolling } = tried.config;
	if (compat || once || rolling?.ready !== undefined) return undefined;

	// Variables that are still on trial have not shown that they work.
	const nowMs = clock.monotonicMs();
	const previous = last !== undefined && nowMs < last.endMs ? last.previous : given;
	if (previous === undefined || sameVariables(previous.child, tried.child)) return undefined;
	return { tried, previous, endMs: nowMs + trialMs };
}

export function failsTrial({ endMs }: Trial, exit: ChildExitStatus, exitedAtMs: number): boolean {
	return exitedAtMs < endMs && isFailure(exit);
}

export function isFailure({ code, signal }: ChildExitStatus): boolean {
	return signal === null ? !stopCodes.has(code) : crashSignals.has(signal);
}
