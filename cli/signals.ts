import { isUnderNohup } from "../lib/process/nohup.ts";
import { imageStopSignals } from "../lib/process/process-one.ts";

interface StopSignals {
	/** Its reason is an `AbortError` with the name of the signal as its message. */
	readonly signal: AbortSignal;
	release(): void;
}

/** Returns a signal that SIGINT and SIGTERM abort. Until `release`, they do not end the process. */
export function untilSignals(): StopSignals {
	return abortOn(["SIGINT", "SIGTERM"], []);
}

/**
 * Returns the same for a command that runs children. Every usual signal that would end it aborts instead, so that it can
 * stop them first. Under `nohup`, SIGHUP is ignored.
 */
export function untilFatalSignals(): StopSignals {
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
