import { constants } from "node:os";
import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import { tryParseSignal } from "../../lib/process/signal-name.ts";

/**
 * Parses a signal name such as `SIGTERM`, `sigterm` or `TERM`. The error has this code, and names the option or key
 * `origin`.
 */
export function parseSignal(text: string, origin: string, code: ErrorCode = "SIGNAL_UNKNOWN"): NodeJS.Signals {
	const signal = tryParseSignal(text);
	if (signal !== undefined) return signal;
	throw new DiscoError(code, `${origin}: "${text}" is not a signal; use a name such as SIGTERM`);
}

/** Returns a signal's number. Shells report 128 plus this number for a process that the signal killed. */
export function signalNumber(signal: NodeJS.Signals): number {
	return constants.signals[signal];
}
