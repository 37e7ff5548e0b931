import { closeSync } from "node:fs";
import { formatDuration } from "../duration.ts";
import { DiscoError } from "../errors.ts";
import { type Command, invocationOf } from "./command.ts";
import { signalGroup } from "./group.ts";
import { openPipe, type Pipe } from "./pipes.ts";
import { exitAdvice, startFailure } from "./start-failure.ts";

/** Maximum length of the captured output in a message, which contains its end. */
const shownOutputLength = 600;
const capturedLengthMax = 1_000_000;

/**
 * Runs a command and waits for its end. It uses the program's own input and output, unless `capture` adds its output to the
 * error's message. Errors: `COMMAND_FAILED` (non-zero status), `COMMAND_INTERRUPTED` (by a signal), `COMMAND_UNKNOWN`
 * (it did not start), `COMMAND_TIMEOUT` (it was ended with SIGKILL).
 */
export async function runCommand(
	command: Command,
	options: {
		readonly environment: Readonly<Record<string, string>>;
		readonly timeoutMs: number;
		readonly capture?: boolean;
	},
): Promise<void> {
	const invocation = invocationOf(command);
	const { file, args, shown } = invocation;
	const { execa } = await import("execa");
	const pipe = options.capture === true ? await openPipe("output") : undefined;
	const target = pipe?.childEnd ?? "pipe";
	const child = execa(file, args, {
		...(options.capture === true
			? // The types of execa know only the descriptors up to 9.
				{ stdin: "ignore", stdout: target as "pipe", stderr: target as "pipe", all: true, maxBuffer: capturedLengthMax }
			: { stdio: "inherit" }),
		env: options.environment,
		extendEnv: false,
		reject: false,
		// The command gets a separate process group, so that the time-out also ends the processes that the shell has started.
		detached: true,
		cleanup: false,
	});
	let late = false;
	const timer =
		options.timeoutMs > 0
			? setTimeout(() => {
					late = true;
					if (child.pid !== undefined) signalGroup(child.pid, "SIGKILL");
				}, options.timeoutMs)
			: undefined;
	const [result, piped] = await Promise.all([child, pipe && readToEnd(pipe)]);
	clearTimeout(timer);
	const output = options.capture === true ? endOf(piped ?? String(result.all ?? "")) : "";
	if (late) {
		const limit = formatDuration(options.timeoutMs);
		throw new DiscoError(
			"COMMAND_TIMEOUT",
			`command "${shown}" did not end within its time limit of ${limit}${output}`,
		);
	}
	if (!result.failed) return;

	const path = options.environment["PATH"];
	if (result.exitCode !== undefined) {
		const advice = exitAdvice(invocation, result.exitCode, path);
		throw new DiscoError(
			"COMMAND_FAILED",
			`command "${shown}" ended with the non-zero status ${result.exitCode}${output}${advice}`,
		);
	}
	if (result.signal !== undefined) {
		throw new DiscoError("COMMAND_INTERRUPTED", `command "${shown}" was ended by ${result.signal}${output}`);
	}
	const reason = startFailure(
		file,
		{ code: result.code, message: result.originalMessage ?? "cannot be started" },
		path,
	);
	throw new DiscoError("COMMAND_UNKNOWN", `command "${shown}": ${reason}`);
}

/** Returns the end of what a started command writes to a pipe. */
async function readToEnd({ childEnd, ownEnd }: Pipe): Promise<string> {
	closeSync(childEnd);
	let text = "";
	for await (const piece of ownEnd.setEncoding("utf8")) text = (text + piece).slice(-capturedLengthMax);
	return text;
}

/** Returns `: TEXT` on one line; an empty text if there is no output. */
function endOf(output: string): string {
	const lines = output.split("\n").map((line) => line.trim());
	const text = lines.filter((line) => line !== "").join(" | ");
	if (text === "") return "";
	return text.length > shownOutputLength ? `: ...${text.slice(-shownOutputLength)}` : `: ${text}`;
}
