import { isUnderNohup } from "../lib/process/nohup.ts";
import { imageStopSignals } from "../lib/process/process-one.ts";

interface StopSignals {
	/** The abort reason is an `AbortError` whose message is the name of the process signal. */
	readonly signal: AbortSignal;
	/** Removes the signal handlers. */
	release(): void;
}

/**
 * Returns an abort signal that fires on SIGINT or SIGTERM. Until `release` is called, these signals do not terminate
 * the process.
 */
export function catchStopSignals(): StopSignals {
	return abortOn(["SIGINT", "SIGTERM"], []);
}

/**
 * Works like `catchStopSignals`, but for a command that runs child processes. Every common signal that would terminate
 * the process fires the abort signal instead, so that the command can stop its children first. Under `nohup`, SIGHUP is
 * ignored.
 */
export function catchFatalSignals(): StopSignals {
	const fatal: readonly NodeJS.Signals[] = [
		"SIGINT",
		"SIGTERM",
		"SIGQUIT",
		"SIGUSR2",
		"SIGALRM",
		...imageStopSignals(),
	];
	return isUnderNohup() ? abortOn(fatal, ["SIGHUP"]) : abortOn([...fatal, "SIGHUP"], []);
}

function abortOn(aborting: readonly NodeJS.Signals[], ignored: readonly NodeJS.Signals[]): StopSignals {
	const controller = new AbortController();
	const handled = new Set([...aborting, ...ignored]);

	const onSignal = (signal: NodeJS.Signals) => {
		if (aborting.includes(signal)) controller.abort(new DOMException(signal, "AbortError"));
	};
	for (const signal of handled) process.on(signal, onSignal);

	return {
		signal: controller.signal,
		release() {
			for (const signal of handled) process.off(signal, onSignal);
		},
	};
}
