import { pause } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import {
	type Child,
	ChildSupervisor,
	guardCommand,
	guardProgram,
	logKill,
} from "../../lib/process/child-supervisor.ts";
import { toInvocation } from "../../lib/process/command.ts";
import type { EnvironmentFilter } from "../../lib/process/environment.ts";
import { runCommand } from "../../lib/process/run-command.ts";
import { isShortage } from "../../lib/process/shortage.ts";
import {
	exitAdvice,
	explainStartFailure,
	findCommandProblem,
	findStartProblem,
} from "../../lib/process/start-failure.ts";
import { type ChildExitStatus, mayMeanStop, SupervisedProgram } from "../../lib/process/supervisor.ts";
import { logEvents } from "../../protocol/tools/log-events.ts";
import type { ExecConfig } from "../config/index.ts";
import { formatCommand } from "../report/progress-log.ts";

/**
 * How long to wait for an `-exec` command that contains the word `reload` (as in `nginx -s reload`) to exit for the
 * first time. If it is still running after that, it is treated as a long-running program, which the next change
 * restarts.
 */
const reloadWaitMs = 5_000;
/**
 * The exit status of disco-template if it is told to stop while the program is being restarted, so that there is no
 * program whose status it could return.
 */
const interruptedStatus = 12;

/** Describes how a program exited on its own. */
interface ChildExit {
	/** The exit status, or 255 if the program was killed by a signal. */
	readonly status: number;
	readonly signal: NodeJS.Signals | null;
	/** Whether a signal that asks the program to exit was forwarded to it. */
	readonly requested: boolean;
	readonly ranMs: number;
	/** A hint about the likely cause, to append to the error message. Empty if there is none. */
	readonly advice: string;
}

/**
 * Runs the `-exec` command line, which can be one of two things. A program is long-running: it is reloaded or restarted
 * after each change, and disco-template exits when it does. A command is short-lived and is run again after each
 * change. If the user has not specified which it is, it is started as a program and may turn out to be a command when
 * it exits (see `wasCommand`).
 */
export interface Supervisor {
	/**
	 * Called after a rendering. The first call starts the program or command. Later calls with `changed` reload, restart
	 * or rerun it. Resolves with the error if a command fails, and rejects if a program cannot be started.
	 */
	rendered(changed: boolean): Promise<DiscoError | undefined>;
	/** Makes the command wait for the next change instead of running after the first rendering. */
	skipStart(): void;
	/** Resolves with the exit status if a supervised program exits on its own. */
	readonly ended: Promise<number>;
	/** Returns whether a child was started that is treated as a long-running program. */
	started(): boolean;
	/** Returns whether a stop signal was forwarded. That includes SIGUSR1, which stops HAProxy. */
	mayBeStopping(): boolean;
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
	const supervisor = new ChildSupervisor(log, { compat: config?.scope === "group" });
	let hasRun = false;
	/** Whether we have forwarded a signal that may stop the program, in which case its exit needs no warning. */
	let hasForwardedStopSignal = false;
	let hasForwardedUsr1 = false;
	/**
	 * Whether the command is known to be short-lived, either from `-exec-mode` or because it has exited successfully
	 * before.
	 */
	let isCommand = config?.mode === "command";

	const stopping = new AbortController();
	let onEnded: (code: number) => void = () => {};
	const ended = new Promise<number>((resolve) => {
		onEnded = resolve;
	});

	async function runToCompletion(exec: ExecConfig): Promise<DiscoError | undefined> {
		try {
			const guard = exec.scope === "group" ? undefined : guardCommand(log);
			await runCommand(exec.command, { environment: variablesFor(exec.environment), timeoutMs: exec.timeoutMs, guard });
		} catch (error) {
			return new DiscoError(errorCode(error) ?? "COMMAND_FAILED", `exec: ${errorMessage(error)}`, { cause: error });
		}

		log.info(`ran command: ${formatCommand(exec.command)}`);
		return undefined;
	}

	/** Handles the exit of a child. Returns the error if the child was a command and has failed. */
	function handleChildExit(exec: ExecConfig, exit: ChildExit): DiscoError | undefined {
		const commandText = formatCommand(exec.command);
		if (!wasCommand(exec, exit)) {
			if (exit.advice !== "") log.error(`exec: "${commandText}" ${describeExit(exit)}`);
			else if (explainsExit && !exit.requested && !hasForwardedStopSignal)
				log.warn(programExitMessage(commandText, exit));
			onEnded(exit.status);
			return undefined;
		}

		supervisor.forget();
		if (exit.status !== 0) {
			const code = exit.signal === null ? "COMMAND_FAILED" : "COMMAND_INTERRUPTED";
			return new DiscoError(code, `exec: command "${commandText}" ${describeExit(exit)}`);
		}

		isCommand = true;
		log.info(`ran command: ${commandText}; it runs again after each change`);
		return undefined;
	}

	async function start(exec: ExecConfig): Promise<DiscoError | undefined> {
		if (stopping.signal.aborted) return undefined;
		if (isCommand) return runToCompletion(exec);

		const environment = variablesFor(exec.environment);
		let child: Child | undefined;
		try {
			child = await supervisor.start(() => launch(exec, environment, log));
		} catch (error) {
			const isRetried = exec.mode === "reload-word" || isShortage(error);
			if (!isRetried || !(error instanceof DiscoError)) throw error;
			return error;
		}
		if (child === undefined) return undefined;

		const { program } = child;
		const startedAtMs = nodeClock.monotonicMs();
		log.info(`${logEvents.programStarted} ${child.name}`);

		const outcome = supervisor.ownExit(child).then((exit) => {
			const details = { requested: program.wasAskedToExit, ranMs: nodeClock.monotonicMs() - startedAtMs };
			return exit && handleChildExit(exec, { ...explainExit(exit, exec, environment["PATH"]), ...details });
		});
		if (exec.mode === "reload-word") {
			// Make the runner wait, as it does for a template's command, so that the next change does not interrupt a reload.
			// The result is null if the child is still running when the wait is over.
			const earlyOutcome = await Promise.race([
				outcome,
				pause(reloadWaitMs, nodeClock, stopping.signal).then(() => null),
			]);
			if (stopping.signal.aborted && !isCommand) return interruptedError(exec);
			if (earlyOutcome !== null) return earlyOutcome;
		}

		void outcome.then((error) => error && onLateFailure(error));
		return undefined;
	}

	function forward(signal: NodeJS.Signals): void {
		if (supervisor.child === undefined) return;
		hasForwardedStopSignal ||= mayMeanStop(signal, config?.killSignal);
		hasForwardedUsr1 ||= signal === "SIGUSR1";

		// After a stop request, neither a restart in progress nor a later change may start a new program. The scope
		// `group` is exempt, because it imitates consul-template, which only forwards the signal.
		const isRestarting = supervisor.phase === "replacing";
		const isStop = signal === "SIGTERM" || (isRestarting && mayMeanStop(signal, config?.killSignal));
		const isFinal = isStop && config?.scope !== "group";
		if (isFinal) stopping.abort();

		if (isFinal && isRestarting) onEnded(interruptedStatus);
		else supervisor.forward(signal);
	}

	/**
	 * Restarts the program. It first checks that the program can be started again, so that a broken command line does not
	 * take down the running one.
	 */
	async function restart(exec: ExecConfig, { wasFile }: Child): Promise<DiscoError | undefined> {
		const invocation = toInvocation(exec.command);
		const obstacle = findCommandProblem(invocation, variablesFor(exec.environment)["PATH"], wasFile);
		if (obstacle !== undefined) {
			return new DiscoError(
				"EXEC_FAILED",
				`exec "${invocation.displayText}": ${obstacle}; keeping the running program`,
			);
		}

		await supervisor.vacate();
		return start(exec);
	}

	async function reload({ program, name: commandText }: Child, signal: NodeJS.Signals): Promise<void> {
		if (await program.reload(signal)) log.info(`sent ${signal} to program: ${commandText}`);
		else
			log.warn(
				`sent ${signal} to program: ${commandText}; the program has no handler for this signal, so it may not reload`,
			);
	}

	return {
		ended,

		async rendered(changed) {
			if (config === undefined || (hasRun && !changed)) return undefined;
			if (hasRun && config.splayMs > 0) await pause(nodeRandom.next() * config.splayMs, nodeClock, stopping.signal);
			hasRun = true;

			// The child is looked up after the wait, because it is forgotten if it turns out to have been a command.
			const isLeaving = await supervisor.isLeaving();
			const { child } = supervisor;
			if (stopping.signal.aborted || (isLeaving && child !== undefined)) return undefined;

			if (child === undefined) return start(config);
			if (config.reloadSignal === undefined) return restart(config, child);
			if (config.reloadSignal !== "none") await reload(child, config.reloadSignal);
			return undefined;
		},

		skipStart() {
			hasRun = true;
		},
		started: () => supervisor.child !== undefined,
		mayBeStopping: () => hasForwardedStopSignal || hasForwardedUsr1,
		signal: forward,

		async stop() {
			stopping.abort();
			await supervisor.stop();
			// With -once, the session waits only for `ended`, so it must be resolved here.
			onEnded(0);
		},
	};
}

function interruptedError({ command }: ExecConfig): DiscoError {
	return new DiscoError("COMMAND_INTERRUPTED", `exec: command "${formatCommand(command)}" was interrupted by shutdown`);
}

/** Starts the supervised program. Error: `EXEC_FAILED`. */
async function launch(exec: ExecConfig, env: Readonly<Record<string, string>>, log: Logger): Promise<Child> {
	const { file, args, shell, program: word, displayText } = toInvocation(exec.command);
	const { scope, killSignal, killTimeoutMs } = exec;
	const name = formatCommand(exec.command);
	const wasFile = findStartProblem(word, env["PATH"]) === undefined;
	const spec = { file, args, env, shell, scope, killSignal, killTimeoutMs, onKill: logKill(name, log) };

	try {
		const program = await SupervisedProgram.start(spec, nodeClock);
		if (scope !== "group") guardProgram(program, spec, log);
		return { name, program, wasFile, ended: program.exited };
	} catch (error) {
		const reason = explainStartFailure(file, { code: errorCode(error), message: errorMessage(error) }, env["PATH"]);
		throw new DiscoError("EXEC_FAILED", `exec "${displayText}": ${reason}`, { cause: error });
	}
}

function explainExit({ code, signal }: ChildExitStatus, { command }: ExecConfig, path: string | undefined) {
	return { status: code ?? 255, signal, advice: exitAdvice(toInvocation(command), code, path) };
}

/**
 * Returns whether an exited child was a short-lived command, rather than a program whose exit also stops
 * disco-template.
 */
function wasCommand({ mode, timeoutMs }: ExecConfig, { status, requested, ranMs }: ChildExit): boolean {
	if (requested || (timeoutMs > 0 && ranMs > timeoutMs)) return false;
	// A `reload` option is ambiguous: `firewall-cmd --reload` is a command, but `flask run --reload` is a program. Such a
	// program exits only if it fails, so status 0 indicates a command.
	return mode === "reload-word" || (mode === "reload-option" && status === 0);
}

function describeExit({ status, signal, advice }: ChildExit): string {
	if (signal !== null) return `was killed by ${signal}`;
	return status === 0 ? "exited with status 0" : `exited with non-zero status ${status}${advice}`;
}

function programExitMessage(commandText: string, exit: ChildExit): string {
	return `exiting because the supervised program "${commandText}" ${describeExit(exit)}; to run a command after each change instead, use -template SOURCE:DESTINATION:COMMAND or -exec-mode command`;
}
