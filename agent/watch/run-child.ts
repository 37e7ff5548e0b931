import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { nodeClock } from "../../lib/node/clock.ts";
import { processStartQueue } from "../../lib/process/start-queue.ts";
import { startScript } from "../../lib/process/start-script.ts";
import { SupervisedProgram } from "../../lib/process/supervisor.ts";
import { jobStopSpec, waitOrStop } from "./stop-child.ts";

/**
 * A command as a list of words. With `shell`, the words are joined with spaces and passed to `$SHELL -c` (default:
 * `/bin/sh -c`).
 */
export interface HandlerCommand {
	readonly words: readonly string[];
	readonly shell: boolean;
}

/** Returns the program to start and its arguments. With `command.shell`, that program is the shell. */
export function resolveCommand(
	command: HandlerCommand,
	env: Readonly<Record<string, string | undefined>>,
): readonly [string, readonly string[]] {
	const [program = "", ...args] = command.words;
	if (!command.shell) return [program, args];
	const shell = env["SHELL"];
	return [shell === undefined || shell === "" ? "/bin/sh" : shell, ["-c", command.words.join(" ")]];
}

/**
 * Runs a handler. It receives the result on its standard input, and the index in `CONSUL_INDEX` and `DISCO_INDEX`. Its
 * output goes to `onOutput` or, by default, to this process's own output.
 *
 * Fails with `HANDLER_FAILED` if the handler cannot be started or does not exit with 0. If the signal is aborted, stops
 * the handler and all processes that it started, and resolves.
 */
export async function runHandlerCommand(options: {
	readonly command: HandlerCommand;
	readonly env: Readonly<Record<string, string | undefined>>;
	readonly json: string;
	readonly index: number;
	readonly signal: AbortSignal;
	readonly onOutput?: (text: Buffer) => void;
}): Promise<void> {
	const { signal } = options;
	const [program, args] = resolveCommand(options.command, options.env);
	if (program === "") throw handlerError("the handler has no command: the program name is empty");

	// Wait for a free slot, because only a few child processes may be started at the same time.
	const releaseSlot = await processStartQueue.acquire();
	if (signal.aborted) return releaseSlot();

	const index = String(options.index);
	try {
		const script = await startScript(program, args, {
			env: { ...options.env, CONSUL_INDEX: index, DISCO_INDEX: index },
			input: `${options.json}\n`,
			sharesOutput: options.onOutput === undefined,
		});
		const handler = SupervisedProgram.adopt(script.child, jobStopSpec, nodeClock);
		for (const stream of script.outputs) stream.on("data", (chunk: Buffer) => options.onOutput?.(chunk));

		const { code, signal: exitSignal } = await waitOrStop(handler, signal);
		if (signal.aborted || code === 0) return;
		const exitReason = code === null ? `signal ${exitSignal}` : `code ${code}`;
		throw handlerError(`handler ${program} exited with ${exitReason}`);
	} catch (error) {
		if (error instanceof DiscoError) throw error;
		// For an argument with a NUL byte, Node's own message would quote the argument, which may be a secret.
		const hasNul = errorCode(error) === "ERR_INVALID_ARG_VALUE";
		const reason = hasNul ? "an argument contains a NUL byte" : errorMessage(error);
		throw handlerError(`handler ${program} cannot be started: ${reason}`);
	} finally {
		releaseSlot();
	}
}

function handlerError(text: string): DiscoError {
	return new DiscoError("HANDLER_FAILED", text);
}
