import { errorMessage } from "../../lib/errors.ts";
import { type Child, ChildSupervisor } from "../../lib/process/child-supervisor.ts";
import { type ChildExitStatus, mayMeanStop } from "../../lib/process/supervisor.ts";
import { hasTerminal } from "../../lib/process/terminal-signals.ts";
import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import { describeCause } from "../../protocol/tools/refusals.ts";
import type { Config } from "../config/config.ts";
import { exitCode, exitCodeForChild, exitCodeForError } from "../exit-code.ts";
import type { EnvStatus } from "../report/metrics.ts";
import { LeaseDeadline } from "../rolling/lease-deadline.ts";
import type { Session } from "../sources/session.ts";
import type { Variables } from "../variables/environment.ts";
import { VariableResolver } from "./desired-variables.ts";
import { Outputs } from "./outputs.ts";
import { RestartCoordinator } from "./restarts.ts";
import type { Revision } from "./revision.ts";
import type { Surroundings } from "./system.ts";
import { isFailure } from "./trial.ts";
import { Updater } from "./updater.ts";

export interface RunnerOptions extends Surroundings {
	/** The environment that disco-env was started with. */
	readonly inheritedVariables: Variables;
	readonly secrets: ProcessSecrets;
	/** Returns why a reader of `-file` does not get its changes, if that is so. */
	readonly fileProblem?: () => string | undefined;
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
	/** Kills the child if it is running. `why` completes "because" in the log. */
	killChild(why: string): void;
	status(): EnvStatus;
	/** Resolves with the exit code when everything has stopped. Never rejects. */
	readonly finished: Promise<number>;
	/** Why it has finished, if that is a failure. It contains no secrets. */
	readonly failure: string | undefined;
}

/**
 * Starts the child once every source has responded, restarts it when the variables change, and finishes when it exits.
 */
export function startRunner(config: Config, options: RunnerOptions): Runner {
	return new ChildRunner(config, options);
}

/** Connects the sources with the `Updater`, handles signals, and decides when disco-env exits. */
class ChildRunner implements Runner {
	readonly finished: Promise<number>;
	failure: string | undefined;
	readonly #options: RunnerOptions;
	readonly #resolver: VariableResolver;
	readonly #supervisor: ChildSupervisor;
	readonly #restarts: RestartCoordinator;
	readonly #leaseDeadline: LeaseDeadline;
	readonly #updater: Updater;
	readonly #counts = { starts: 0, notifications: 0, refused: 0 };
	/** Aborted with the exit code, once disco-env has decided to exit. */
	readonly #closing = new AbortController();
	#config: Config;
	#session: Session | undefined;
	#wasSignalled = false;

	constructor(config: Config, options: RunnerOptions) {
		const { clock, logger } = options;
		this.#options = options;
		this.#config = config;

		this.#resolver = new VariableResolver(options.inheritedVariables, logger);
		this.#supervisor = new ChildSupervisor(logger, config);
		this.#restarts = new RestartCoordinator(clock, logger);
		this.#leaseDeadline = new LeaseDeadline(clock, () => this.#updater.hurry());
		this.#updater = new Updater({
			...options,
			supervisor: this.#supervisor,
			restarts: this.#restarts,
			leaseDeadline: this.#leaseDeadline,
			outputs: new Outputs(options, () => this.#session?.isFresh() === true && this.#resolver.refusal === undefined),
			closing: this.#closing.signal,
			counts: this.#counts,
			config: () => this.#config,
			latest: () => this.#latest(),
			environmentFor: (inFile, each) => this.#resolver.environmentFor(inFile, each),
			onOnce: (revision, isApplied) => this.#endOnce(revision, isApplied),
			onExit: (...args) => void this.#exitWith(...args),
			onFatal: (error) => this.#fail(error),
		});

		this.finished = new Promise((resolve) => {
			this.#closing.signal.addEventListener("abort", () => resolve(this.#shutDown()));
		});

		this.#watchSources(config);
		this.#updater.run().catch((error: unknown) => this.#fail(error));
	}

	/** Starts watching the sources of a configuration, and stops watching the previous ones. */
	#watchSources(config: Config): void {
		const { clock, random, logger, secrets, system } = this.#options;
		secrets.startTokenRenewal();

		const session = system.openSession({
			secrets,
			onSecretReplaced: (endMs) => this.#leaseDeadline.recordExpiry(endMs),
			config,
			clock,
			random,
			logger,
			needsUpdate: () => this.#updater.hasNews(),
			hasFallback: () => this.#latest() !== undefined,
			problem: () => {
				const reason = this.#problem() ?? this.#updater.warning ?? this.#resolver.warning;
				return reason && secrets.redactor.redact(reason);
			},
			onChange: () => this.#updater.wake(),
			// The sources are still watched during the goodbye, and must not cut the child's shutdown short.
			onFailure: (error) => void (this.#closing.signal.aborted || this.#fail(error)),
		});

		this.#session?.close();
		this.#session = session;
		this.#config = config;
	}

	#latest(): Revision | undefined {
		const variables = this.#resolver.resolve(this.#session, this.#config);
		return variables && { ...variables, config: this.#config };
	}

	#problem(): string | undefined {
		return this.#updater.problem ?? this.#resolver.refusal ?? this.#session?.problem() ?? this.#options.fileProblem?.();
	}

	signal(signal: NodeJS.Signals): void {
		const { killSignal, compat, command } = this.#config;
		const supervisor = this.#supervisor;
		this.#wasSignalled = true;

		if (signal === killSignal) this.#stop(exitCode.interrupted, signal);
		else if (supervisor.child === undefined || supervisor.phase === "replacing") {
			// There is no child to forward the signal to, so exit if the signal asks for that. In compat mode, ignore it and
			// keep waiting, like envconsul.
			const isStop = terminatingSignals.has(signal) || mayMeanStop(signal, command?.killSignal);
			if (!compat && isStop) this.#stop(exitCode.interrupted);
		} else if (compat && signal === command?.killSignal) {
			// When envconsul receives the command's kill signal, it stops the command and exits with 127.
			this.#stop(127);
		} else {
			// The program may take so long to stop that disco-env is killed with it.
			if (signal === "SIGTERM") void this.#session?.sayGoodbye?.(true);
			supervisor.forward(signal);
		}
	}

	reload(config: Config): void {
		if (this.#closing.signal.aborted) return;
		this.#options.secrets.configure(config.secrets);
		this.#watchSources(config);
	}

	status(): EnvStatus {
		return {
			isReady: this.#updater.isServing && this.#problem() === undefined,
			isRunning: this.#supervisor.child?.program.hasExited === false,
			expiries: this.#options.secrets.expiries(),
			counts: this.#counts,
		};
	}

	killChild(why: string): void {
		this.#updater.loader.command.kill(why);
		this.#supervisor.kill(why);
	}

	#endOnce({ config, forCache }: Revision, isApplied: boolean): void {
		if (config.command === undefined) this.#closing.abort(isApplied ? 0 : exitCode.runner);
		// Stop waiting for the sources if the cache or the defaults had to be used, because nothing restarts.
		else if (forCache === undefined) this.#session?.close();
	}

	/** Exits like the child, once a failed restart has been recorded for the other processes. */
	async #exitWith({ name, program }: Child, exit: ChildExitStatus, { compat }: Config): Promise<void> {
		await this.#restarts.waitForReadinessCheck();
		if (this.#closing.signal.aborted) return;

		const result = exit.signal ?? `status ${exit.code}`;
		this.#options.logger.info(`exiting because ${name} exited with ${result}`);
		if (isFailure(exit) && !program.exitedOnRequest) this.failure = `its program has ended with ${result}`;
		this.#closing.abort(exitCodeForChild(exit, compat));
	}

	/** Stops the command and then disco-env. A second call kills the command. */
	#stop(code: number, cause?: NodeJS.Signals): void {
		if (this.#closing.signal.aborted) {
			this.killChild("disco-env was told to stop twice; send only one signal to let it finish");
			return;
		}

		// In a terminal, SIGINT is Ctrl-C. The program may have got it too, and must not get a second signal to stop.
		const keepsSignal = cause === "SIGINT" && this.#config.command?.isKillSignalDefault === true && hasTerminal();
		void this.#supervisor.stop(keepsSignal ? cause : undefined);
		this.#closing.abort(code);
	}

	#fail(error: unknown): void {
		this.#options.onError(errorMessage(error));
		this.#supervisor.kill("disco-env cannot continue; correct the error above");
		if (!this.#closing.signal.aborted) this.failure = describeCause(error);
		this.#closing.abort(exitCodeForError(error));
	}

	async #shutDown(): Promise<number> {
		const session = this.#session;
		const goodbye = Promise.resolve(session?.sayGoodbye?.(this.#wasSignalled)).then(() => session?.close());
		this.#leaseDeadline.clear();
		// Release the restart lock before exiting, because other processes are waiting for it.
		await Promise.all([goodbye, this.#supervisor.stop(), this.#updater.close(), this.#restarts.close()]);
		return this.#closing.signal.reason;
	}
}

/** Signals that terminate a process unless it handles them. */
const terminatingSignals: ReadonlySet<NodeJS.Signals> = new Set(["SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP"]);
