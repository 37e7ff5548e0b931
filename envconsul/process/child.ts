import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { type Child, guardProgram, logKill } from "../../lib/process/child-supervisor.ts";
import { type Invocation, toInvocation } from "../../lib/process/command.ts";
import { waitForGroupExit } from "../../lib/process/group.ts";
import { findCommandProblem, findStartProblem, startAdvice } from "../../lib/process/start-failure.ts";
import { type StopScope, SupervisedProgram } from "../../lib/process/supervisor.ts";
import type { Command } from "../config/config.ts";
import type { Variables } from "../variables/environment.ts";
import { buildExecution } from "./exec-arguments.ts";
import { findExecutable } from "./executable.ts";
import { checkSize, checkVariables } from "./start-check.ts";

export interface StartOptions {
	readonly command: Command;
	readonly variables: Variables;
	/** disco-env's own PATH, which is used to look up the command. */
	readonly path: string | undefined;
	/** Which of the command's descendants are stopped together with it. */
	readonly scope: StopScope;
	readonly clock: Clock;
	readonly logger: Logger;
}

/** Starts a command with exactly these variables. Errors: those of `prepareExecution`. */
export async function startProgram(options: StartOptions): Promise<SupervisedProgram> {
	const { command, variables, path, scope, clock, logger } = options;
	const onKill = logKill(programName(command), logger);
	const { killSignal, killTimeoutMs } = command;
	const { shell } = commandInvocation(command);
	const { file, spawnOptions } = prepareExecution(command, variables, path);

	try {
		return await SupervisedProgram.start({ ...spawnOptions, shell, scope, killSignal, killTimeoutMs, onKill }, clock);
	} catch (error) {
		throw startError(file, error);
	}
}

/**
 * Checks that the command can be started, without starting it, so that the running child is not stopped for a
 * replacement that would clearly fail. Errors: `COMMAND_NOT_STARTED`, and those of `prepareExecution`.
 */
export function checkStart(
	command: Pick<Command, "words">,
	variables: Variables,
	path: string | undefined,
	running?: Child,
): void {
	prepareExecution(command, variables, path);

	const invocation = commandInvocation(command);
	const wasFile = running?.wasFile === true && running.name === invocation.program;
	const searchPath = invocation.shell ? shellSearchPath(variables) : path;
	const problem = findCommandProblem(invocation, searchPath, wasFile);
	if (problem !== undefined) throw new DiscoError("COMMAND_NOT_STARTED", `command ${invocation.program}: ${problem}`);
}

/** The command with which each set of variables has passed its checks, which a restart asks for three times. */
const checked = new WeakMap<Variables, object>();

/**
 * Finds the executable and builds its arguments and environment. Errors: `COMMAND_NOT_FOUND`, `COMMAND_NOT_EXECUTABLE`,
 * `VARIABLE_UNUSABLE`.
 */
export function prepareExecution(command: Pick<Command, "words">, variables: Variables, path: string | undefined) {
	const { file: name, args } = commandInvocation(command);
	const isChecked = checked.get(variables) === command;
	if (!isChecked) checkVariables(variables);

	const file = findExecutable(name.trim(), path);
	const spawnOptions = buildExecution(file, args, variables, () => findExecutable("env", path));
	if (!isChecked) checkSize(spawnOptions, variables);
	checked.set(variables, command);
	return { file, spawnOptions };
}

/** Returns the PATH that the shell uses to look up the programs in a command line. */
function shellSearchPath(variables: Variables): string | undefined {
	const path = variables.get("PATH");
	return typeof path === "string" ? path : undefined;
}

/** Starts the main command. Errors: those of `startProgram`. */
export async function startChild(options: StartOptions): Promise<Child> {
	const { command, scope, clock, logger } = options;
	const name = programName(command);
	const { shell, program: word } = commandInvocation(command);
	const wasFile = findStartProblem(word, shellSearchPath(options.variables)) === undefined;
	const program = await startProgram(options);
	if (scope !== "child") guardProgram(program, { ...command, shell, scope }, logger);

	const ended = program.exited.then(async (exit) => {
		await program.cleanUp();

		// Give a background job of a shell command time to finish their work.
		const awaitsJobs = shell && scope !== "child";
		if (awaitsJobs)
			await waitForGroupExit(program.pid, command.killTimeoutMs, clock, () =>
				logKill(`the background jobs of ${name}`, logger)(undefined),
			);
		return exit;
	});

	return { name, program, wasFile, ended };
}

/** Returns the program's name without its arguments, which may contain secrets. */
function programName(command: Command): string {
	return commandInvocation(command).program || "sh";
}

/** Determines how to invoke the command. A single word may be a whole command line. */
function commandInvocation({ words }: Pick<Command, "words">): Invocation {
	return toInvocation(words.length === 1 ? { text: words[0] ?? "" } : { argv: words });
}

function startError(file: string, error: unknown): DiscoError {
	const reason = describeStartFailure(file, error);
	return new DiscoError("COMMAND_NOT_STARTED", `command ${file} cannot be started: ${reason}`, { cause: error });
}

function describeStartFailure(file: string, error: unknown): string {
	const code = errorCode(error);
	if (code === "E2BIG") return "its environment is too large (the limit for one variable is 128 KiB)";
	if (code === "EACCES") return "no permission to run it";
	if (code === "EINVAL" && /\.(bat|cmd)$/i.test(file)) return "it is a batch file; put cmd /c before it";
	if (code === "ENOEXEC" || code === "UNKNOWN") return "it is not a program that this machine can run";
	return errorMessage(error) + startAdvice(file, undefined);
}
