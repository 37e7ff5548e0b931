import { spawn } from "node:child_process";
import { closeSync, constants, openSync } from "node:fs";
import { constants as os } from "node:os";
import { isUnderNohup } from "./nohup.ts";

/**
 * This module distinguishes Ctrl-C, Ctrl-\ and a hangup, which go to our whole process group, from a `kill` that only
 * we receive. Node does not report the sender of a signal, so an idle shell in our group serves as a witness: if it has
 * received the signal too, the signal came from the terminal. The shell exits together with this process, which holds
 * its input open.
 *
 * `stopWitness` makes the current witness exit, and returns the number of the signal that it has received, or 0. It is
 * undefined while no witness is running.
 */
let stopWitness: (() => Promise<number | null>) | undefined;

const traps = (["SIGINT", "SIGQUIT", "SIGHUP"] as const).map(
	(signal) => `trap 'exit ${os.signals[signal]}' ${signal.slice("SIG".length)}`,
);
const witnessScript = `${traps.join("; ")}; read -r line; exit 0`;

/**
 * A closing terminal causes several SIGHUPs, from the kernel and from the user's shell, and the later ones arrive
 * before a new witness is ready. So a SIGHUP within this time after a hangup counts as part of it.
 */
const hangupWindowMs = 1_000;
let lastHangup: { readonly atMs: number; readonly isFromTerminal: Promise<boolean> } | undefined;

/** Starts watching for signals from the terminal, if this process has one. */
export function watchTerminal(): void {
	if (stopWitness !== undefined || !(hasTerminal() || isUnderNohup())) return;

	const shell = spawn("/bin/sh", ["-c", witnessScript], { env: {}, stdio: ["pipe", "ignore", "ignore"] });
	// If no shell is available, every signal is treated as sent to this process alone.
	const signalNumber = new Promise<number | null>((resolve) => {
		shell.once("exit", (code, signal) => resolve(signal === null ? code : os.signals[signal]));
		shell.on("error", () => resolve(null));
	});

	stopWitness = () => {
		shell.ref();
		shell.stdin?.destroy();
		return signalNumber;
	};

	// The witness must not keep this process from exiting.
	shell.unref();
}

/** Returns whether the terminal has sent this signal since the last call. */
export async function wasSentByTerminal(signal: NodeJS.Signals): Promise<boolean> {
	const signalNumber = stopWitness?.();
	if (signalNumber === undefined) return false;

	// Each witness can report only once, so start a new one.
	stopWitness = undefined;
	watchTerminal();
	return (await signalNumber) === os.signals[signal];
}

/**
 * Calls `listener` each time the signal arrives. Under `nohup`, it ignores a SIGHUP from a closing terminal, but not
 * one that is sent to this process alone. Returns a function that removes the listener.
 */
export function onSignal(signal: NodeJS.Signals, listener: (signal: NodeJS.Signals) => void): () => void {
	const isFiltered = signal === "SIGHUP" && isUnderNohup();
	if (isFiltered) watchTerminal();

	const handler = () => {
		if (!isFiltered) listener(signal);
		else void isHangup().then((isFromTerminal) => isFromTerminal || listener(signal));
	};

	process.on(signal, handler);
	return () => process.off(signal, handler);
}

/** Returns whether the SIGHUP that has just arrived came from a closing terminal. */
async function isHangup(): Promise<boolean> {
	const atMs = performance.now();
	const recent = lastHangup !== undefined && atMs - lastHangup.atMs < hangupWindowMs ? lastHangup : undefined;

	const witnessed = wasSentByTerminal("SIGHUP");
	const isFromTerminal = Promise.all([witnessed, recent?.isFromTerminal]).then((both) => both.includes(true));
	lastHangup = { atMs, isFromTerminal };
	return isFromTerminal;
}

/** Returns whether this process has a controlling terminal. */
export function hasTerminal(): boolean {
	try {
		closeSync(openSync("/dev/tty", constants.O_RDONLY | constants.O_NONBLOCK));
		return true;
	} catch {
		return false;
	}
}
