import { createContext, Script } from "node:vm";
import { DiscoError } from "../errors.ts";

/** Leaves some of the 250 ms for which the agent may block to the work around it. */
export const workMsMax = 200;

let runner: { readonly script: Script; readonly context: { work?: (() => unknown) | undefined } } | undefined;

/**
 * Runs work that cannot pause, and aborts it with `WORK_TOO_LONG` after `workMsMax`. The work must change only objects that are dropped after that
 * error. A call starts a thread, so it is only for work that may take long.
 */
export function withTimeLimit<Result>(work: () => Result): Result {
	runner ??= { script: new Script("work()"), context: createContext({}) };
	const { script, context } = runner;
	context.work = work;
	try {
		return script.runInContext(context, { timeout: workMsMax }) as Result;
	} catch (error) {
		// The error belongs to the other context, so `instanceof` does not recognise it.
		if ((error as { readonly code?: unknown } | undefined)?.code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
		throw new DiscoError("WORK_TOO_LONG", `it needs more than ${workMsMax} ms`);
	} finally {
		context.work = undefined;
	}
}
