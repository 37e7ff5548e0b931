import { pause } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { toInvocation } from "../../lib/process/command.ts";
import type { EnvironmentFilter } from "../../lib/process/environment.ts";
import { runCommand } from "../../lib/process/run-command.ts";
import { commandObstacle, exitAdvice, startFailure, startObstacle } from "../../lib/process/start-failure.ts";
import { mayMeanStop, SupervisedProgram } from "../../lib/process/supervisor.ts";
import { logEvents } from "../../lib/tools/log-events.ts";
import type { ExecConfig } from "../config/index.ts";
import { formatCommand } from "../report/progress-log.ts";

/**
 * How long changes wait for a command that contains the word `reload` but has never exited. After that, a change
 * restarts it as if it were a long-running program.
 */
const reloadWaitMs = 5_000;
/** The exit status after a signal when there is no running program whose status could be returned. */
const interruptedStatus = 12;

/** Describes how a program exited on its own. */
interface ChildExit {
	/** The exit status, or 255 if the program was killed by a signal. */
	readonly status: number;
	readonly signal: NodeJS.Signals | null;
	/** Whether a signal that asks the program to exit was forwarded to it. */
	readonly requested: boolean;
	readonly ranMs: number;
	/** See `exitAdvice`. */
	readonly advice: string;
}

/**
 * Runs the `-exec` command. It either supervises a long-running program, or reruns a short-lived command after each
 * change.
 */
export interface Supervisor {
	/**
	 * Starts the command after the first rendering. When files change later, reloads, restarts or reruns it. Resolves
	 * with the error if a command fails, and rejects if a program cannot be started.
	 */
	rendered(changed: boolean): Promise<DiscoError | undefined>;
	/** Makes the command wait for the next change instead of running after the first rendering. */
	skipStart(): void;
	/** Resolves with the exit status if a supervised program exits on its own. */
	readonly ended: Promise<number>;
	/** Returns whether a program was started that is not known to be a short-lived command. */
	started(): boolean;
	/** Forwards a signal to the program, if it is running. */
	signal(name: NodeJS.Signals): void;
	/** Stops the program, and does not start it again. */
	stop(): Promise<void>;
}

export interface SupervisorOptions {
	readonly variablesFor: (filter: EnvironmentFilter) => Readonly<Record<string, string>>;
	readonly log: Logger;
	/** Whether to log the reason when disco-template exits because its program has exited. */
	readonly explainsExit: boolean;
	/** Called if a slow command fails after `rendered` has stopped waiting for it. */
	readonly onLateFailure: (error: DiscoError) => Promise<void>;
}

/** Creates the supervisor. Without `config`, it does nothing. */
export function createSupervisor(
	config: ExecConfig | undefined,
	{ variablesFor, log, explainsExit, onLateFailure }: SupervisorOptions,
): Supervisor {
	let child: SupervisedProgram | undefined;
	/** The last child that we stopped ourselves. Its exit does not stop disco-template. */
	let stopped: SupervisedProgram | undefined;
	let hasRun = false;
	/** Whether the first word of the command was a file at the last start. */
	let wasFile = false;
	/** Whether the program has received a signal that may explain its exit. */
	let mayBeStopped = false;
	/** Whether the command is short-lived: either the user said so, or it has exited successfully before. */
	let isCommand = config?.mode === "command";

	const stopping = new AbortController();
	let onEnded: (code: number) => void = () => {};
	const ended = new Promise<number>((resolve) => {
		onEnded = resolve;
	});

	async function runToCompletion(exec: ExecConfig): Promise<DiscoError | undefined> {
		try {
			await runCommand(exec.command, { environment: variablesFor(exec.environment), timeoutMs: exec.timeoutMs });
		} catch (error) {
			return new DiscoError(errorCode(error) ?? "COMMAND_FAILED", `exec: ${errorMessage(error)}`, { cause: error });
		}

		log.info(`ran command: ${formatCommand(exec.command)}`);
		return undefined;
	}

	/** Handles the exit of a child. Returns the error if the child was a command and has failed. */
	function handleChildExit(exec: ExecConfig, exit: ChildExit): DiscoError | undefined {
		const shown = formatCommand(exec.command);
		if (!wasCommand(exec, exit)) {
			if (exit.advice !== "") log.error(`exec: "${shown}" ${describeExit(exit)}`);
			else if (explainsExit && !exit.requested && !mayBeStopped) log.warn(programExitMessage(shown, exit));
			onEnded(exit.status);
			return undefined;
		}

		child = undefined;
		if (exit.status !== 0) {
			const code = exit.signal === null ? "COMMAND_FAILED" : "COMMAND_INTERRUPTED";
			return new DiscoError(code, `exec: command "${shown}" ${describeExit(exit)}`);
		}

		isCommand = true;
		log.info(`ran command: ${shown}; it runs again after each change`);
		return undefined;
	}

	async function start(exec: ExecConfig): Promise<DiscoError | undefined> {
		if (stopping.signal.aborted) return undefined;
		if (isCommand) return runToCompletion(exec);

		const environment = variablesFor(exec.environment);
		let program: SupervisedProgram;
		try {
			program = await startProgram(exec, environment);
		} catch (error) {
			if (exec.mode === "reload-word" && error instanceof DiscoError) return error;
			throw error;
		}

		child = program;
		wasFile = startObstacle(toInvocation(exec.command).program, environment["PATH"]) === undefined;
		log.info(`${logEvents.programStarted} ${formatCommand(exec.command)}`);

		const outcome = waitForExit(program, exec, environment["PATH"]).then((exit) =>
			program === stopped ? undefined : handleChildExit(exec, exit),
		);
		if (exec.mode === "reload-word") {
			// The runner waits, as it does for a template's command, so that the next change does not interrupt a reload.
			const early = await Promise.race([outcome, pause(reloadWaitMs, nodeClock, stopping.signal).then(() => null)]);
			if (stopping.signal.aborted && !isCommand) return interruptedError(exec);
			if (early !== null) return early;
		}
		void outcome.then((error) => error && onLateFailure(error));
		return undefined;
	}

	function forward(signal: NodeJS.Signals): void {
		if (child === undefined) return;
		mayBeStopped ||= mayMeanStop(signal, config?.killSignal);

		// After a stop request, neither a restart in progress nor a later change may start a new program. consul-template
		// only forwards the signal.
		const isStop = signal === "SIGTERM" || (child === stopped && mayMeanStop(signal, config?.killSignal));
		const isFinal = isStop && config?.scope !== "group";
		if (isFinal) stopping.abort();

		if (isFinal && child === stopped) onEnded(interruptedStatus);
		else child.forward(signal);
	}

	async function stopChild(): Promise<void> {
		stopped = child;
		await (child?.hasExited === true ? child.cleanUp() : child?.stop());
	}

	async function restart(exec: ExecConfig): Promise<DiscoError | undefined> {
		const invocation = toInvocation(exec.command);
		const obstacle = commandObstacle(invocation, variablesFor(exec.environment)["PATH"], wasFile);
		if (obstacle !== undefined) {
			return new DiscoError("EXEC_FAILED", `exec "${invocation.shown}": ${obstacle}; keeping the running program`);
		}

		await stopChild();
		return start(exec);
	}

	async function reload(program: SupervisedProgram, signal: NodeJS.Signals, shown: string): Promise<void> {
		if (await program.reload(signal)) log.info(`sent ${signal} to program: ${shown}`);
		else log.warn(`sent ${signal} to program: ${shown}; it has no handler for this signal, so it may not reload`);
	}

	return {
		ended,

		async rendered(changed) {
			if (config === undefined || (hasRun && !changed)) return undefined;
			if (hasRun && config.splayMs > 0) await pause(nodeRandom.next() * config.splayMs, nodeClock, stopping.signal);
			hasRun = true;

			const isEnding = config.scope !== "group" && child !== undefined && !(await child.continues());
			if (stopping.signal.aborted || (isEnding && child !== undefined)) return undefined;

			if (child === undefined) return start(config);
			if (config.reloadSignal === undefined) return restart(config);
			if (config.reloadSignal !== "none") await reload(child, config.reloadSignal, formatCommand(config.command));
			return undefined;
		},

		skipStart() {
			hasRun = true;
		},
		started: () => child !== undefined,
		signal: forward,

		async stop() {
			stopping.abort();
			await stopChild();
			// With -once, this is the only thing that the session waits for.
			onEnded(0);
		},
	};
}

function interruptedError({ command }: ExecConfig): DiscoError {
	return new DiscoError("COMMAND_INTERRUPTED", `exec: command "${formatCommand(command)}" was interrupted by shutdown`);
}

/** Starts the supervised program. Error: `EXEC_FAILED`. */
async function startProgram(exec: ExecConfig, env: Readonly<Record<string, string>>): Promise<SupervisedProgram> {
	const { file, args, shell, shown } = toInvocation(exec.command);
	const { scope, killSignal, killTimeoutMs } = exec;

	try {
		return await SupervisedProgram.start({ file, args, env, shell, scope, killSignal, killTimeoutMs }, nodeClock);
	} catch (error) {
		const reason = startFailure(file, { code: errorCode(error), message: errorMessage(error) }, env["PATH"]);
		throw new DiscoError("EXEC_FAILED", `exec "${shown}": ${reason}`, { cause: error });
	}
}

async function waitForExit(
	program: SupervisedProgram,
	{ command }: ExecConfig,
	path: string | undefined,
): Promise<ChildExit> {
	const startedAtMs = nodeClock.monotonicMs();
	const { code, signal } = await program.exited;

	return {
		status: code ?? 255,
		signal,
		requested: program.wasAskedToExit,
		ranMs: nodeClock.monotonicMs() - startedAtMs,
		advice: exitAdvice(toInvocation(command), code, path),
	};
}

/**
 * Returns whether an exited child was a short-lived command, rather than a program whose exit also stops
 * disco-template.
 */
function wasCommand({ mode, timeoutMs }: ExecConfig, { status, requested, ranMs }: ChildExit): boolean {
	if (requested || (timeoutMs > 0 && ranMs > timeoutMs)) return false;
	// `firewall-cmd --reload` is a command, but `flask run --reload` is a program that exits only if it fails.
	return mode === "reload-word" || (mode === "reload-option" && status === 0);
}

function describeExit({ status, signal, advice }: ChildExit): string {
	if (signal !== null) return `was killed by ${signal}`;
	return status === 0 ? "exited with status 0" : `exited with non-zero status ${status}${advice}`;
}

function programExitMessage(shown: string, exit: ChildExit): string {
	return `exiting because the supervised program "${shown}" ${describeExit(exit)}; to run a command after each change instead, use -template SOURCE:DESTINATION:COMMAND or -exec-mode command`;
}
