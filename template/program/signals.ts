import { forwardedSignals } from "../../lib/process/forwarded-signals.ts";
import { onSignal } from "../../lib/process/terminal-signals.ts";
import type { RuntimeConfig } from "../config/index.ts";

/** Creates a queue of signals, so that no signal is lost while another one is being handled. */
export function createSignals({ killSignal, reloadSignal }: RuntimeConfig) {
	// Leave out SIGKILL and SIGSTOP, because no program can handle them.
	const configuredSignals = [killSignal, reloadSignal].flatMap((signal) =>
		signal === "SIGKILL" || signal === "SIGSTOP" ? [] : (signal ?? []),
	);
	const handled = new Set([...forwardedSignals(), ...configuredSignals]);

	const queue: NodeJS.Signals[] = [];
	let resolveNext: ((signal: NodeJS.Signals) => void) | undefined;
	let nextSignal: Promise<NodeJS.Signals> | undefined;
	const receive = (signal: NodeJS.Signals) => {
		if (resolveNext === undefined) queue.push(signal);
		else {
			resolveNext(signal);
			resolveNext = undefined;
			nextSignal = undefined;
		}
	};

	const removers = [...handled].map((signal) => onSignal(signal, receive));
	// This timer keeps the process alive. Signal handlers alone do not, so a program whose templates use no data would
	// otherwise exit immediately.
	const keepAlive = setInterval(() => {}, 2 ** 30);

	return {
		// Resolves with the next signal. Calls share one promise until it arrives, so a promise that loses a race does not
		// swallow a signal.
		next(): Promise<NodeJS.Signals> {
			const first = queue.shift();
			if (first !== undefined) return Promise.resolve(first);
			nextSignal ??= new Promise((resolve) => {
				resolveNext = resolve;
			});
			return nextSignal;
		},
		close() {
			clearInterval(keepAlive);
			for (const remove of removers) remove();
		},
	};
}
