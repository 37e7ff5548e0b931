import { isUnderNohup } from "../../lib/process/nohup.ts";

interface StopSignals {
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
	const fatal: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGQUIT", "SIGUSR2", "SIGALRM"];
	return isUnderNohup() ? abortOn(fatal, ["SIGHUP"]) : abortOn([...fatal, "SIGHUP"], []);
}

function abortOn(aborting: readonly NodeJS.Signals[], ignored: readonly NodeJS.Signals[]): StopSignals {
	const controller = new AbortController();
	const handled = [...aborting, ...ignored];

	const onSignal = (signal: NodeJS.Signals) => {
		if (aborting.includes(signal)) controller.abort();
	};
	for (const signal of handled) process.on(signal, onSignal);

	return {
		signal: controller.signal,
		release() {
			for (const signal of handled) process.off(signal, onSignal);
		},
	};
}
