import { createContext, Script } from "node:vm";
import { DiscoError } from "../errors.ts";

/**
 * The agent must never block its event loop for more than 250 ms. This limit leaves part of that time for the work
 * before and after the call.
 */
export const workMsMax = 200;

/**
 * A `node:vm` script that calls `context.work`. Running work through it is what allows Node to interrupt synchronous
 * code. It is created on first use.
 */
let runner: { readonly script: Script; readonly context: { work?: (() => unknown) | undefined } } | undefined;

/**
 * Runs synchronous work, and aborts it with a `WORK_TOO_LONG` error after `workMsMax`. The work can be interrupted at
 * any point, so it may modify only objects that are discarded after that error. Each call starts a watchdog thread, so
 * use this only for work that may be slow.
 */
export function withTimeLimit<Result>(work: () => Result): Result {
	runner ??= { script: new Script("work()"), context: createContext({}) };
	const { script, context } = runner;
	context.work = work;

	try {
		return script.runInContext(context, { timeout: workMsMax }) as Result;
	} catch (error) {
		// The timeout error is created in the script's context, so `instanceof` would not recognize it. Check its code
		// instead.
		if ((error as { readonly code?: unknown } | undefined)?.code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
		throw new DiscoError("WORK_TOO_LONG", `the operation took longer than ${workMsMax} ms`);
	} finally {
		context.work = undefined;
	}
}
