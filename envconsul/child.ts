import type { Clock } from "../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { type Invocation, invocationOf } from "../lib/process/command.ts";
import { groupEnded } from "../lib/process/group.ts";
import { startAdvice } from "../lib/process/start-failure.ts";
import { type ChildEnd, type StopScope, SupervisedProgram } from "../lib/process/supervisor.ts";
import type { Command } from "./config.ts";
import type { Variables } from "./environment.ts";
import { execution } from "./exec-arguments.ts";
import { findExecutable } from "./executable.ts";

/** The running command. */
export interface Child {
	readonly program: SupervisedProgram;
	/** Resolves when the program has exited, and the processes that must end with it have ended too. */
	readonly ended: Promise<ChildEnd>;
}

interface StartOptions {
	readonly command: Command;
	readonly variables: Variables;
	/** This program's own PATH, in which the command is searched. */
	readonly path: string | undefined;
	readonly scope: StopScope;
	readonly clock: Clock;
}

/** Starts a command with exactly these variables. Errors: `COMMAND_NOT_FOUND`, `COMMAND_NOT_EXECUTABLE`, `COMMAND_NOT_STARTED`. */
export async function startProgram({
	command,
	variables,
	path,
	scope,
	clock,
}: StartOptions): Promise<SupervisedProgram> {
	const { killSignal, killTimeoutMs } = command;
	const { file: name, args, shell } = commandInvocation(command);
	checkVariables(variables);

	const file = findExecutable(name.trim(), path);
	const started = execution(file, args, variables, () => findExecutable("env", path));
	try {
		return await SupervisedProgram.start({ ...started, shell, scope, killSignal, killTimeoutMs }, clock);
	} catch (error) {
		throw notStarted(file, error);
	}
}

/** Starts the main command. Errors: those of `startProgram`. */
export async function startChild(options: StartOptions): Promise<Child> {
	const { command, scope, clock } = options;
	const program = await startProgram(options);

	const ended = program.exited.then(async (end) => {
		await program.cleanUp();

		// The background jobs of a command line get time to finish their work.
		const awaitsJobs = commandInvocation(command).shell && scope !== "child";
		if (awaitsJobs) await groupEnded(program.pid, command.killTimeoutMs, clock);
		return end;
	});
	return { program, ended };
}

/** A single word can be a whole command line. */
function commandInvocation({ words }: Command): Invocation {
	return invocationOf(words.length === 1 ? { text: words[0] ?? "" } : { argv: words });
}

function checkVariables(variables: Variables): void {
	for (const [name, value] of variables) {
		const bytes = typeof value === "string" ? undefined : value;
		if (`${name}${bytes === undefined ? value : ""}`.includes("\0") || bytes?.includes(0) === true) {
			throw new DiscoError(
				"COMMAND_NOT_STARTED",
				`variable ${JSON.stringify(name)} has a NUL byte, which environment variables cannot contain; change or exclude the key`,
			);
		}
	}
}

function notStarted(file: string, error: unknown): DiscoError {
	const code = errorCode(error);
	const reason =
		code === "E2BIG"
			? "its environment is too large (the limit for one variable is 128 KiB)"
			: code === "EACCES"
				? "no permission to run it"
				: code === "EINVAL" && /\.(bat|cmd)$/i.test(file)
					? "it is a batch file; put cmd /c before it"
					: code === "ENOEXEC" || code === "UNKNOWN"
						? "it is not a program that this machine can run"
						: errorMessage(error) + startAdvice(file, undefined);
	return new DiscoError("COMMAND_NOT_STARTED", `command ${file} cannot be started: ${reason}`, { cause: error });
}
