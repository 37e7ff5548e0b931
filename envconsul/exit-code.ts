import { DiscoError } from "../lib/errors.ts";
import type { ChildEnd } from "../lib/process/supervisor.ts";
import { signalNumber } from "./signal-name.ts";

/** The program's own exit codes, as in envconsul's documentation. All other codes come from the child. */
export const exitCode = { general: 11, interrupted: 12, options: 13, runner: 14, configuration: 15 } as const;

/** Returns the exit code for an error that ends the program. */
export function exitCodeOfError(thrown: unknown): number {
	if (!(thrown instanceof DiscoError)) return exitCode.general;
	if (thrown.code.startsWith("FLAG_")) return exitCode.options;
	if (thrown.code.startsWith("CONFIG_")) return exitCode.configuration;
	if (thrown.code === "SIGNAL_UNKNOWN")
		return thrown.message.startsWith("option ") ? exitCode.options : exitCode.configuration;
	return exitCode.runner;
}

/**
 * Returns the exit code for the child's end. If a signal ended it, that is 128 plus the signal's number, as in shells (in
 * envconsul always 255).
 */
export function exitCodeOfChild(end: ChildEnd, compat: boolean): number {
	if (end.signal === null) return end.code ?? exitCode.general;
	return compat ? 255 : 128 + signalNumber(end.signal);
}
