import { createContext, Script } from "node:vm";
import { DiscoError } from "../errors.ts";

/** The agent may block for 250 ms at most. This limit leaves part of that time for the surrounding work. */
export const workMsMax = 200;

let runner: { readonly script: Script; readonly context: { work?: (() => unknown) | undefined } } | undefined;

/**
 * Runs work that cannot pause, and aborts it with `WORK_TOO_LONG` after `workMsMax`. The work may modify only objects
 * that are discarded after that error. Each call starts a thread, so use it only for work that may be slow.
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
		throw new DiscoError("WORK_TOO_LONG", `the operation took longer than ${workMsMax} ms`);
	} finally {
		context.work = undefined;
	}
}
