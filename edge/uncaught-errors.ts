import type { EventEmitter } from "node:events";
import type { Probe } from "./supervisor.ts";

/**
 * Logs the uncaught exceptions and unhandled rejections of `process`, and returns a probe that fails permanently after
 * the first one.
 *
 * Process 1 does not exit, because HAProxy would end with it, and the error may be harmless. But the error may also
 * have broken the fence or the handover, so the container no longer claims to be healthy.
 */
export function surviveUncaughtErrors(process: EventEmitter, log: (line: string) => void): Probe {
	let problem: string | undefined;

	process.on("uncaughtException", (error: unknown) => {
		problem = "process 1 had an unexpected error, which is in the container's log; restart or replace the container";
		log(`unexpected error: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`);
	});
	return async () => problem;
}
