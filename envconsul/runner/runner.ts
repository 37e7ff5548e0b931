import { Backoff } from "../../lib/async/backoff.ts";
import { type Clock, pause, type Random } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { classifyCommandError } from "../../lib/process/attempts.ts";
import type { Child } from "../../lib/process/child-supervisor.ts";
import { harmlessRetryDelay } from "../../lib/process/shortage.ts";
import { mayMeanStop } from "../../lib/process/supervisor.ts";
import { hasTerminal } from "../../lib/process/terminal-signals.ts";
import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import type { Command, Config } from "../config/config.ts";
import { exitCode, exitCodeForChild, exitCodeForError } from "../exit-code.ts";
import { checkStart, commandInvocation, startChild } from "../process/child.ts";
import type { EnvStatus } from "../report/metrics.ts";
import { LeaseDeadline } from "../rolling/lease-deadline.ts";
import { openSession, type Session } from "../sources/session.ts";
import { sameVariables, type Variables } from "../variables/environment.ts";
import { parseVariables } from "../variables/parse-variables.ts";
import { AppliedVariables } from "./applied-variables.ts";
import { ChangeCommand } from "./change-command.ts";
import { type DesiredVariables, VariableResolver } from "./desired-variables.ts";
import { Outputs } from "./outputs.ts";
import { RejectionTracker } from "./rejection-tracker.ts";
import { RestartCoordinator, type RestartTurn } from "./restarts.ts";

export interface RunnerOptions {
	/** The environment that disco-env was started with. */
	readonly inheritedVariables: Variables;
	/** disco-env's own PATH, which is used to look up commands. */
	readonly path: string | undefined;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly logger: Logger;
	readonly secrets: ProcessSecrets;
	/** Writes to standard output, which is used when the file is `-`. */
	readonly print: (bytes: Uint8Array) => void;
	/** Called with a one-line message that explains why disco-env is exiting. */
	readonly onError: (message: string) => void;
}

/** A running disco-env, which watches the sources and keeps the child (the running command) up to date. */
export interface Runner {
	/** Handles every signal except the reload signal. */
	signal(signal: NodeJS.Signals): void;
	/**
	 * Switches to a new configuration. Once all of its sources have responded, the child is restarted even if nothing
	 * changed.
	 */
	reload(config: Config): void;
	/** Kills the child if it is running. Called when this process exits. */
	killChild(): void;
	status(): EnvStatus;
	/** Resolves with the exit code when everything has stopped. Never rejects. */
	readonly finished: Promise<number>;
}

/**
 * Starts the child once every source has responded, restarts it when the variables change, and finishes when it exits.
 */
export function startRunner(config: Config, options: RunnerOptions): Runner {
	return new ChildRunner(config, options);
}

/**
 * The runner's state machine. Every change in a source calls `#update`, which loops until the applied variables match
 * the desired ones. Each pass either starts the application (`#applyWithoutChild`), or waits for this process's turn
 * and then restarts the child, signals it, or runs the `-on-change` command (`#applyChange`).
 */
class ChildRunner implements Runner {
	readonly finished: Promise<number>;
	readonly #options: RunnerOptions;
	readonly #resolver: VariableResolver;
	readonly #outputs: Outputs;
	readonly #restarts: RestartCoordinator;
	readonly #changeCommand: ChangeCommand;
	readonly #leaseDeadline: LeaseDeadline;
	readonly #rejections: RejectionTracker;
	readonly #variables = new AppliedVariables();
	readonly #counts = { starts: 0, notifications: 0, refused: 0 };
	#config: Config;
	#session: Session | undefined;
	#child: Child | undefined;
	/** The variables that wait, because restarts of other processes have failed. */
	#heldBack: DesiredVariables | undefined;
	/** Ends the wait for resources while the child cannot be started. */
	#awaitingStart: AbortController | undefined;
	/** Whether `#update` is running. */
	#isUpdating = false;
	/** Whether the child was asked to stop so that a new process can replace it. */
	#isRestarting = false;
	/** Whether SIGTERM was forwarded to the child. A change must not restart it while it is shutting down. */
	#isTerminating = false;
	/** The exit code, once disco-env has decided to exit. Nothing is started after that. */
	#exitCode: number | undefined;
	#resolveFinished: (code: number) => void = () => {};

	constructor(config: Config, options: RunnerOptions) {
		const { clock, logger } = options;
		this.#options = options;
		this.#config = config;

		this.#resolver = new VariableResolver(options.inheritedVariables, logger);
		this.#outputs = new Outputs(logger, options.print);
		this.#restarts = new RestartCoordinator(clock, logger);
		this.#changeCommand = new ChangeCommand({ ...options, outputs: this.#outputs });
		this.#rejections = new RejectionTracker(clock);
		this.#leaseDeadline = new LeaseDeadline(clock, () => {
			// A secret is about to expire, so even variables that were rejected are now worth another try.
			this.#variables.clearRejection();
			void this.#update();
		});

		this.finished = new Promise((resolve) => {
			this.#resolveFinished = resolve;
		});

		this.#watchSources(config);
	}

	/** Starts watching the sources of a configuration, and stops watching the previous ones. */
	#watchSources(config: Config): void {
		const { clock, random, logger, secrets } = this.#options;
		secrets.startTokenRenewal();

		const session = openSession({
			secrets,
			onSecretReplaced: (endMs) => this.#leaseDeadline.recordExpiry(endMs),
			config,
			clock,
			random,
			logger,
			needsUpdate: () => this.#isOutdated(),
			hasFallback: () => this.#desiredVariables() !== undefined,
			problem: () => this.#problem() ?? this.#heldBackText() ?? this.#changeCommand.delay,
			onChange: () => void this.#update(),
			onFailure: (error) => this.#fail(error),
		});

		this.#session?.close();
		this.#session = session;
		this.#config = config;
	}

	#desiredVariables(): DesiredVariables | undefined {
		return this.#resolver.resolve(this.#session, this.#config);
	}

	/** Returns whether the current variables are known and must be applied. */
	#isOutdated(): boolean {
		return this.#variables.needsApplying(this.#desiredVariables());
	}

	/** Applies the current variables, and then any that arrive in the meantime. */
	async #update(): Promise<void> {
		this.#changeCommand.onNewData();
		if (this.#isUpdating) return;

		this.#isUpdating = true;
		try {
			while (this.#exitCode === undefined && this.#isOutdated()) {
				if (!(await this.#applyNext())) break;
			}
			if (this.#leaseDeadline.signal.aborted) this.#leaseDeadline.clear();
		} catch (error) {
			this.#fail(error);
		} finally {
			this.#isUpdating = false;
		}
	}

	/** Makes one attempt to apply the current variables. Returns false if the update loop should stop. */
	async #applyNext(): Promise<boolean> {
		const config = this.#config;
		if (this.#child !== undefined) return this.#applyChange(this.#child);
		if (config.command !== undefined || config.onChange.kind !== "exec") return this.#begin();

		// There is no child to start, so the changes are applied only by the `-on-change` command.
		const next = this.#desiredVariables();
		if (next === undefined) return false;

		// At startup, skip the command if an earlier run has already applied the same file.
		const isFirst = this.#variables.last === undefined && !this.#changeCommand.hasFailed;
		const fileState = isFirst ? await this.#outputs.compare(next, config) : "outdated";
		if (fileState === "current") return this.#begin();

		// Like the first start of a child, the first write of the file does not wait for the lock.
		if (fileState === "missing") {
			await this.#runChangeCommand(config.onChange.command, next);
			if (!config.once) this.#restarts.reportFirstStart(config, this.#variables.last?.version ?? "", undefined);
		} else await this.#applyChange(undefined);

		if (config.once) this.#finish(this.#variables.last === undefined ? exitCode.runner : 0);
		return true;
	}

	/** Writes the file and starts the child, if they are configured. Returns false if the update loop should stop. */
	async #begin(): Promise<boolean> {
		const next = this.#desiredVariables();
		if (next === undefined) return false;

		this.#variables.setForced(false);
		// A failure of the first write is fatal. Later failures only reject the change.
		if (this.#variables.last === undefined) await this.#outputs.write(next, this.#config);
		else if (!(await this.#tryWriteOutputs(next))) return true;

		const continues = await this.#activate(next, this.#config);
		if (this.#child !== undefined) this.#restarts.reportFirstStart(this.#config, next.version, this.#child);
		return continues;
	}

	/**
	 * Starts the replacement for a stopped child, with the newest variables if they are usable. Otherwise it falls back
	 * to `checked`, which has passed all checks under `config` and has already been written to the files.
	 */
	async #startReplacement(checked: DesiredVariables, config: Config): Promise<void> {
		// Include changes that arrived while the old process was stopping, unless the command cannot be started with them.
		const newest = this.#desiredVariables();
		const isUsable =
			newest !== undefined && this.#checkStartOrReject(newest, undefined) && (await this.#tryWriteOutputs(newest));

		// If the configuration was reloaded meanwhile and the fallback is used, the reload still has to be applied.
		if (isUsable || config === this.#config) this.#variables.setForced(false);

		// If the newer variables were rejected, the next pass of the update loop checks them again and reports them in the
		// status.
		await (isUsable ? this.#activate(newest, this.#config) : this.#activate(checked, config));
	}

	/** Starts the child with variables that are already in the files. Returns false if the update loop should stop. */
	async #activate(next: DesiredVariables, config: Config): Promise<boolean> {
		this.#variables.apply(next);
		this.#rejections.clear();
		this.#leaseDeadline.clear();

		if (this.#exitCode !== undefined) return false;
		if (config.command !== undefined) await this.#startChild(config.command, next.child);
		else if (config.once) this.#finish(0);

		// With -once, stop waiting for the sources if the cache or the defaults had to be used, because nothing restarts.
		const usesFallback = next.forCache === undefined;
		if (config.once && usesFallback) this.#session?.close();
		return true;
	}

	async #startChild(command: Command, variables: Variables): Promise<void> {
		const { path, clock, logger } = this.#options;
		const { compat, once } = this.#config;
		// Stopping the child normally stops everything that it started. With -once, its daemons are left running.
		const defaultScope = once ? "descendants" : "tree";
		const scope = compat ? "child" : defaultScope;

		const start = () => startChild({ command, variables, path, scope, clock, logger });
		const child = await this.#startDespiteShortage(start);
		if (child === undefined) return;
		this.#child = child;
		this.#counts.starts++;
		logger.info(`started ${programName(command)}`, { pid: child.program.pid });

		// If the child exits on its own, disco-env exits too, once a failed restart has been recorded for the others.
		void child.ended.then(async (exit) => {
			if (this.#isRestarting || this.#exitCode !== undefined) return;
			await this.#restarts.waitForReadinessCheck();
			if (this.#exitCode !== undefined) return;

			// Forget the child, so that daemons it deliberately left running survive `killChild`.
			this.#child = undefined;
			logger.info(`exiting because ${programName(command)} exited with ${exit.signal ?? `status ${exit.code}`}`);
			this.#finish(exitCodeForChild(exit, compat));
		});

		// disco-env may have been told to stop while the child was starting.
		if (this.#exitCode !== undefined) await this.#stopChild(child, this.#exitCode);
	}

	/** Repeats a start that fails for lack of resources. Returns undefined if disco-env is stopped meanwhile. */
	async #startDespiteShortage(start: () => Promise<Child>): Promise<Child | undefined> {
		const { clock, logger } = this.#options;
		const backoff = new Backoff(harmlessRetryDelay);

		while (this.#exitCode === undefined) {
			try {
				return await start();
			} catch (error) {
				if (this.#config.once || this.#config.compat || classifyCommandError(error) !== "unstarted") throw error;
				logger.error(`${errorMessage(error)}; retrying`);
			}

			this.#awaitingStart = new AbortController();
			if (this.#exitCode === undefined) await backoff.wait(clock, this.#awaitingStart.signal);
			this.#awaitingStart = undefined;
		}

		this.#finish(this.#exitCode);
		return undefined;
	}

	/**
	 * Waits for this process's turn, and then applies the changed variables to the running application. Returns false if
	 * the update loop should stop.
	 */
	async #applyChange(child: Child | undefined): Promise<boolean> {
		const variables = this.#variables;
		const deadline = this.#leaseDeadline.signal;
		if (await this.#isShuttingDown(child)) return false;

		const turn = await this.#restarts.waitForTurn(this.#config, deadline, variables.last?.version);
		try {
			if (await this.#isShuttingDown(child)) return false;

			// There is nothing to do if the change was reverted while this process waited for its turn.
			const next = this.#desiredVariables();
			if (!variables.needsApplying(next)) return true;

			// A halted rollout is ignored after a configuration reload, and when a secret is about to expire.
			if (!variables.isForced && (await turn.mustWait(next.version)) && !deadline.aborted) {
				this.#holdBack(next);
				return true;
			}

			this.#heldBack = undefined;
			const { onChange } = this.#config;
			// After a configuration reload, a running child is restarted whatever `-on-change` says.
			if (onChange.kind === "exec" && (child === undefined || !variables.isForced)) {
				await this.#runChangeCommand(onChange.command, next, turn);
				return true;
			}
			if (child === undefined) return await this.#begin();

			const config = this.#config;
			const reason = variables.reasonFor(next);
			const needsRestart = variables.isForced || onChange.kind === "restart";
			if (needsRestart && !this.#checkStartOrReject(next, child)) return true;
			if (!(await this.#tryWriteOutputs(next))) return true;

			if (needsRestart) {
				if (!(await this.#stopForRestart(child, reason))) return false;
				await this.#startReplacement(next, config);
			} else {
				variables.apply(next);
				this.#rejections.clear();
				this.#leaseDeadline.clear();
				if (onChange.kind === "signal") await this.#notify(child, onChange.signal, reason);
			}

			const running = this.#child;
			if (running !== undefined) await turn.awaitReady(variables.last?.version ?? "", running);
			return true;
		} finally {
			await turn.end();
		}
	}

	/** Keeps the old variables in use until the other processes' restarts allow the new ones. */
	#holdBack(next: DesiredVariables): void {
		this.#variables.reject(next);
		this.#heldBack = next;
		this.#options.logger.error(heldBackText);

		const currentVersion = () => (this.#heldBackText() === undefined ? undefined : this.#desiredVariables()?.version);
		this.#restarts.awaitPermission(this.#config, currentVersion, () => {
			this.#variables.clearRejection();
			void this.#update();
		});
	}

	/** Only the announcement says this. `/ready` does not, because this process serves, and the others may not. */
	#heldBackText(): string | undefined {
		const desired = this.#heldBack && this.#desiredVariables()?.child;
		return this.#heldBack && desired && sameVariables(this.#heldBack.child, desired) ? heldBackText : undefined;
	}

	/**
	 * Returns whether disco-env or its child is shutting down. A change must neither interrupt the shutdown nor start a
	 * replacement. Except in compat mode, this first gives a recently forwarded signal time to stop the child.
	 */
	async #isShuttingDown(child: Child | undefined): Promise<boolean> {
		const program = child?.program;
		const hasExited = this.#config.compat
			? program?.hasExited === true
			: (await program?.survivesForwardedSignal()) === false;
		return hasExited || this.#isTerminating || this.#exitCode !== undefined;
	}

	/**
	 * Returns whether the child can be started with these variables, and rejects them if not. Compat mode skips the
	 * check, because envconsul has none.
	 */
	#checkStartOrReject(next: DesiredVariables, running: Child | undefined): boolean {
		const { command, compat } = this.#config;
		try {
			if (command !== undefined && !compat) checkStart(command, next.child, this.#options.path, running);
			return true;
		} catch (error) {
			this.#reject(next, error);
			return false;
		}
	}

	/**
	 * Applies the variables by running the `-on-change` command. The turn is held through all retries, so that a bad
	 * value affects only one machine.
	 */
	async #runChangeCommand(line: string, next: DesiredVariables, turn?: RestartTurn): Promise<void> {
		const variables = this.#variables;
		this.#options.logger.info(`running the -on-change command because ${variables.reasonFor(next)}`);
		this.#counts.notifications++;
		variables.setForced(false);

		const isSuperseded = () =>
			variables.isForced || this.#isTerminating || !sameVariables(next.child, (this.#desiredVariables() ?? next).child);
		const config = this.#config;
		const environmentFor = (content: Buffer) => this.#environmentForFile(content, config);

		const outcome = await this.#changeCommand
			.apply({ line, next, config, isSuperseded, environmentFor })
			.catch((error: unknown) => {
				// If no variables have ever been applied, there is nothing to fall back to, so the error is fatal.
				if (variables.last === undefined) throw error;
				this.#reject(next, error);
			});

		// `outcome` is undefined if the change was rejected above.
		if (this.#changeCommand.hasFailed && outcome !== undefined) variables.invalidate();
		if (outcome === "applied") {
			variables.apply(next);
			this.#rejections.clear();
			this.#leaseDeadline.clear();
			await turn?.awaitReady(next.version, this.#child);
		} else if (outcome === "failed") {
			variables.reject(next);
			this.#counts.refused++;
			await turn?.recordFailure(next.version);
		}
	}

	/** Returns the environment that belongs to an earlier content of the file, which an earlier run may have written. */
	#environmentForFile(content: Buffer, config: Config): Variables {
		const inFile = config.file && parseVariables(content, config.file.format);
		const { last } = this.#variables;

		const isLastApplied = inFile !== undefined && last !== undefined && sameVariables(inFile, last.forFile);
		return isLastApplied ? last.child : this.#resolver.environmentFor(inFile, config);
	}

	/** Keeps the old variables in use after an error, reports the error, and schedules a retry. */
	#reject(next: DesiredVariables, error: unknown): void {
		const variables = this.#variables;
		const wasForced = variables.isForced;
		variables.reject(next);

		// Report the error only once, not on every retry.
		if (this.#rejections.reasonFor(next.child) !== errorMessage(error)) {
			this.#counts.refused++;
			this.#options.logger.error(`${errorMessage(error)}; nothing was changed`);
		}

		this.#rejections.record(next.child, error, () => {
			if (wasForced) variables.setForced(true);
			variables.clearRejection();
			void this.#update();
		});
	}

	/** Returns why the current variables could not be applied, if there was a failure. */
	#problem(): string | undefined {
		if (this.#changeCommand.hasFailed) return "the -on-change command has not succeeded; see disco-env's log";

		if (this.#awaitingStart !== undefined) return "the command cannot be started for lack of resources";

		const rejection = this.#rejections.reasonFor(this.#desiredVariables()?.child);
		const lockProblem = this.#restarts.lockProblem && this.#isOutdated() ? this.#restarts.lockProblem : undefined;
		const reason = rejection ?? lockProblem ?? this.#resolver.refusal ?? this.#session?.problem();
		return reason && this.#options.secrets.redactor.redact(reason);
	}

	/**
	 * Writes the files after a change. Returns false if that fails; the child then keeps running with its old variables,
	 * and the next change is attempted as usual.
	 */
	async #tryWriteOutputs(next: DesiredVariables): Promise<boolean> {
		try {
			await this.#outputs.write(next, this.#config);
			return true;
		} catch (error) {
			this.#reject(next, error);
			return false;
		}
	}

	/** Stops the child. Returns false if no replacement should be started. */
	async #stopForRestart(child: Child, reason: string): Promise<boolean> {
		const { clock, random, logger } = this.#options;
		const splayMs = (this.#config.command?.splayMs ?? 0) * random.next();
		if (splayMs > 0) await pause(splayMs, clock);

		// The child has exited on its own, or disco-env is shutting down. Both cases are handled elsewhere.
		if (await this.#isShuttingDown(child)) return false;
		logger.info(`restarting ${programName(this.#config.command)} because ${reason}`, { pid: child.program.pid });

		this.#isRestarting = true;
		this.#changeCommand.clearFailure();
		await child.program.stop();
		await child.ended;
		this.#isRestarting = false;
		this.#child = undefined;

		if (this.#exitCode !== undefined) this.#finish(this.#exitCode);
		return this.#exitCode === undefined;
	}

	/** Sends the `-on-change` signal to the running child, whose environment does not change. */
	async #notify({ program }: Child, signal: NodeJS.Signals, reason: string): Promise<void> {
		const name = programName(this.#config.command);
		this.#counts.notifications++;
		this.#options.logger.info(`sending ${signal} to ${name} because ${reason}`, { pid: program.pid });
		if (!(await program.reload(signal)))
			this.#options.logger.warn(`${name} has no handler for ${signal}, so it may not reload`);
	}

	signal(signal: NodeJS.Signals): void {
		const { killSignal, compat, command } = this.#config;
		if (signal === killSignal) {
			void this.#stop(exitCode.interrupted, signal);
			return;
		}

		// There is no child to forward the signal to, so exit if the signal asks for that. In compat mode, ignore it and
		// keep waiting, like envconsul.
		if (this.#child === undefined || this.#isRestarting) {
			const isStop = terminatingSignals.has(signal) || mayMeanStop(signal, command?.killSignal);
			if (!compat && isStop) void this.#stop(exitCode.interrupted);
			return;
		}

		// When envconsul receives the command's kill signal, it stops the command and exits with 127.
		if (compat && signal === command?.killSignal) {
			void this.#stop(127);
			return;
		}

		this.#isTerminating ||= signal === "SIGTERM" && !compat;
		this.#child.program.forward(signal);
	}

	reload(config: Config): void {
		if (this.#exitCode !== undefined) return;
		this.#options.secrets.configure(config.secrets);
		this.#watchSources(config);
		this.#variables.setForced(true);
	}

	status(): EnvStatus {
		const isRunning = this.#child !== undefined && !this.#child.program.hasExited;
		return {
			isReady:
				this.#session?.responses() !== undefined && this.#variables.last !== undefined && this.#problem() === undefined,
			isRunning,
			expiries: this.#options.secrets.expiries(),
			counts: this.#counts,
		};
	}

	killChild(): void {
		this.#changeCommand.kill();
		this.#child?.program.kill();
	}

	/** Stops the command and then disco-env. A second call kills the command. */
	async #stop(code: number, cause?: NodeJS.Signals): Promise<void> {
		if (this.#exitCode !== undefined) {
			this.killChild();
			return;
		}

		this.#exitCode = code;
		this.#session?.close();
		this.#awaitingStart?.abort();

		const child = this.#child;
		// If a process is being stopped or started, the code that is waiting for it will finish the shutdown.
		const isStarting = child === undefined && this.#config.command !== undefined;
		if (this.#isUpdating && (this.#isRestarting || isStarting)) return;

		if (child === undefined) this.#finish(code);
		else await this.#stopChild(child, code, cause);
	}

	async #stopChild(child: Child, code: number, cause?: NodeJS.Signals): Promise<void> {
		// In a terminal, SIGINT is Ctrl-C. The program may have got it too, and must not get a second signal to stop.
		const keepsSignal = cause === "SIGINT" && this.#config.command?.isKillSignalDefault === true && hasTerminal();
		await child.program.stop(keepsSignal ? cause : undefined);
		this.#finish(code);
	}

	#fail(error: unknown): void {
		this.#options.onError(errorMessage(error));
		this.#child?.program.kill();
		this.#finish(exitCodeForError(error));
	}

	#finish(code: number): void {
		this.#exitCode ??= code;
		this.#session?.close();
		this.#leaseDeadline.clear();
		this.#rejections.clear();
		// Release the restart lock before exiting, because other processes are waiting for it.
		void Promise.all([this.#changeCommand.close(), this.#restarts.close()]).then(() => this.#resolveFinished(code));
	}
}

const heldBackText =
	"not restarted because other programs did not become ready; correct the variables, or send SIGHUP to try them here";

/** Signals that terminate a process unless it handles them. */
const terminatingSignals: ReadonlySet<NodeJS.Signals> = new Set(["SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP"]);

/** Returns the program's name without its arguments, which may contain secrets. */
function programName(command: Command | undefined): string {
	if (command === undefined) return "";
	return commandInvocation(command).program || "sh";
}
