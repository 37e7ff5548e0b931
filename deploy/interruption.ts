import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { isatty } from "node:tty";
import { errorCode } from "../lib/errors.ts";
import { isUnderNohup } from "../lib/process/nohup.ts";
import type { CommandIo } from "../lib/terminal/command-io.ts";
import { deployError } from "./errors.ts";

/**
 * Signals within this time of the first one are treated as duplicates. Under `npx`, each Ctrl-C arrives twice: once
 * from the terminal, and once forwarded by `npx`.
 */
const duplicateSignalMs = 500;

/** The errors of a write to a terminal, pipe or socket whose other end is closed. */
const closedOutputCodes = ["EIO", "EPIPE", "ECONNRESET"];

/** The standard file descriptors that were terminals at startup. */
const terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));

export interface Interruption {
	/** Aborted by the first Ctrl-C, SIGTERM or SIGHUP. */
	readonly signal: AbortSignal;
	/** Discards output once the terminal has closed, so that a failed write does not abort the rollback. */
	readonly io: CommandIo;
	/** Lets signals terminate the process again. */
	release(): void;
}

/**
 * Turns signals into a request to roll back. A second Ctrl-C or SIGTERM, sent later, terminates the process
 * immediately.
 */
export function watchInterruption(io: CommandIo): Interruption {
	const controller = new AbortController();
	const interrupt = () => controller.abort(deployError("the command was interrupted"));
	let firstSignalAtMs: number | undefined;

	function onStop(signal: NodeJS.Signals): void {
		firstSignalAtMs ??= performance.now();
		interrupt();
		if (performance.now() - firstSignalAtMs < duplicateSignalMs) return;

		release();
		process.kill(process.pid, signal);
	}

	// SIGHUP starts a rollback but never terminates the process, because a closing terminal sends several of them. Under
	// `nohup`, it is ignored and the deployment continues.
	const onHangup = isUnderNohup() ? () => {} : interrupt;

	function release(): void {
		process.off("SIGINT", onStop).off("SIGTERM", onStop).off("SIGHUP", onHangup);
	}

	process.on("SIGINT", onStop).on("SIGTERM", onStop).on("SIGHUP", onHangup);

	// These listeners stay after `release`, because the progress timer writes to stderr, and a write error may arrive
	// late. Calling `off` first avoids adding them twice.
	process.stderr.off("error", throwUnlessClosed).on("error", throwUnlessClosed);
	process.off("exit", closeLostTerminals).on("exit", closeLostTerminals);

	return { signal: controller.signal, io: withClosableOutput(io), release };
}

function withClosableOutput(io: CommandIo): CommandIo {
	const writeTo = (stream: "stdout" | "stderr") => (text: string) => {
		try {
			io[stream](text);
		} catch (error) {
			throwUnlessClosed(error);
		}
	};

	// Inherit from `io` instead of copying it, so that its getters for the terminal's size keep working.
	return Object.assign(Object.create(io) as CommandIo, { stdout: writeTo("stdout"), stderr: writeTo("stderr") });
}

/**
 * Closes the descriptors of terminals that are gone. Node 20 restores a terminal's settings on exit, and aborts with a
 * core dump if the terminal no longer exists.
 */
function closeLostTerminals(): void {
	for (const descriptor of terminals.filter((each) => !isatty(each))) {
		closeSync(descriptor);

		// Fill the freed descriptor number with /dev/null, so that libuv cannot reuse it for another file.
		openSync(devNull, "r+");
	}
}

function throwUnlessClosed(error: unknown): void {
	if (!closedOutputCodes.includes(errorCode(error) ?? "")) throw error;
}
