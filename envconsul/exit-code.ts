import { DiscoError } from "../lib/errors.ts";
import type { ChildExitStatus } from "../lib/process/supervisor.ts";
import { signalNumber } from "./config/signal-name.ts";

/** disco-env's own exit codes, as documented by envconsul. All other codes come from the child. */
export const exitCode = {
	/** An unexpected error. */
	general: 11,
	/** disco-env was stopped by a signal. */
	interrupted: 12,
	/** A command-line option is invalid. */
	options: 13,
	/** A source cannot be read, or the command cannot be started. */
	runner: 14,
	/** The configuration is invalid. */
	configuration: 15,
} as const;

/** Returns the exit code for a fatal error. */
export function exitCodeForError(thrown: unknown): number {
	if (!(thrown instanceof DiscoError)) return exitCode.general;
	if (thrown.code.startsWith("FLAG_")) return exitCode.options;
	if (thrown.code.startsWith("CONFIG_") || thrown.code === "SIGNAL_UNKNOWN") return exitCode.configuration;
	return exitCode.runner;
}

/**
 * Returns the exit code to use after the child has exited. If a signal killed it, that is 128 plus the signal number,
 * as in shells (in compat mode it is always 255, as in envconsul).
 */
export function exitCodeForChild(end: ChildExitStatus, compat: boolean): number {
	if (end.signal === null) return end.code ?? exitCode.general;
	return compat ? 255 : 128 + signalNumber(end.signal);
}
