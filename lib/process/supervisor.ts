import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { type Clock, pause } from "../env/index.ts";
import { isUnderNohup } from "./nohup.ts";
import { isMainProcess } from "./process-one.ts";
import { hasProcessTable, readProcess } from "./process-table.ts";
import { wasSentByTerminal, watchTerminal } from "./terminal-signals.ts";
import { childOrGroup, type ProcessSet, ProcessTree, treeMarker } from "./tree.ts";
import { followWorkingDirectory } from "./working-directory.ts";

/** How a process terminated: with an exit code, or by a signal. */
export interface ChildExitStatus {
	readonly code: number | null;
	readonly signal: NodeJS.Signals | null;
}

/**
 * Which processes are terminated when a program is stopped. Without Linux's `/proc`, `tree` and `descendants` fall back
 * to `group`.
 */
export type StopScope =
	/** All processes that the program has started, including daemons. */
	| "tree"
	/** Like `tree`, but daemons keep running. Use it for commands that may start daemons on purpose. */
	| "descendants"
	/** Only the child or, for a shell command line, its process group, as in consul-template. */
	| "group"
	/** Like `group`, but only while the child is running, as in envconsul. */
	| "child";

/** How a program is signalled and stopped. */
export interface StopSpec {
	/**
	 * Whether the program is a shell command line, which runs in a separate process group. Other programs stay in our
	 * group, so that they can use the terminal.
	 */
	readonly shell: boolean;
	readonly scope: StopScope;
	/** The signal that asks the program to exit. If it is undefined, no signal is sent. */
	readonly killSignal: NodeJS.Signals | undefined;
	/** Time between the kill signal and SIGKILL. */
	readonly killTimeoutMs: number;
	/** Called when processes get SIGKILL because that time is over, with the signal that has not stopped them. */
	readonly onKill?: (ignored: NodeJS.Signals | undefined) => void;
}

export interface ProgramSpec extends StopSpec {
	readonly file: string;
	readonly args: readonly string[];
	/** The program's whole environment. */
	readonly env: Readonly<Record<string, string | undefined>>;
	/** The default is our own standard input. */
	readonly stdin?: "inherit" | "ignore";
}

/** The OS does not report new signal handlers or the exit of a grandchild, so we poll. */
const pollMsMin = 20;
const pollMsMax = 250;
/**
 * How long a reload waits for the program to install a signal handler. After that, the signal is sent anyway, because
 * the program may wait for signals without a handler.
 */
const handlerWaitMsMax = 5_000;
/** Limits the wait after SIGKILL, which cannot kill another user's process or one that is blocked on a broken disk. */
const killWaitMsMax = 5_000;

const terminationSignals: ReadonlySet<NodeJS.Signals> = new Set(["SIGTERM", "SIGINT", "SIGQUIT"]);

/**
 * Starts, signals and stops a program together with its processes. The program shares our standard streams and working
 * directory.
 */
export class SupervisedProgram {
	readonly pid: number;
	/** Resolves when the direct child has exited. Other processes of the program may still be running. */
	readonly exited: Promise<ChildExitStatus>;

	readonly #spec: StopSpec;
	readonly #clock: Clock;
	readonly #processes: ProcessSet;
	readonly #startedAtMs: number;
	#exitStatus: ChildExitStatus | undefined;
	/** The last signal that asked the program to exit, and a promise for its delivery. */
	#termination:
		| { readonly signal: NodeJS.Signals; readonly sent: Promise<void>; readonly isAfterExit: boolean }
		| undefined;
	#stopped: Promise<void> | undefined;
	// Whether the program had a handler for the reload signal when we last checked.
	#hadHandler = false;
	/** Until this time, a signal that we have forwarded may still make the program exit. */
	#mayExitUntilMs = Number.NEGATIVE_INFINITY;

	/** Starts the program. Rejects with Node's error if it cannot start. */
	static async start(spec: ProgramSpec, clock: Clock): Promise<SupervisedProgram> {
		if (!hasOwnSession(spec)) watchTerminal();

		followWorkingDirectory();
		const child = spawnProgram(spec);
		await once(child, "spawn");
		return new SupervisedProgram(child, spec, clock);
	}

	/**
	 * Takes over a child that the caller has just started in a separate session, with standard streams that the caller
	 * manages.
	 */
	static adopt(child: ChildProcess, spec: Omit<StopSpec, "shell">, clock: Clock): SupervisedProgram {
		// `shell` is set because the child leads its process group, just like a shell command line.
		return new SupervisedProgram(child, { ...spec, shell: true }, clock);
	}

	private constructor(child: ChildProcess, spec: StopSpec, clock: Clock) {
		this.pid = child.pid as number;
		this.#spec = spec;
		this.#clock = clock;
		this.#startedAtMs = clock.monotonicMs();

		this.exited = new Promise((resolve) => {
			child.once("exit", (code, signal) => {
				this.#exitStatus = { code, signal };
				resolve(this.#exitStatus);
			});
		});

		const direct = { pid: this.pid, leadsGroup: spec.shell, hasExited: () => this.hasExited };
		const tracksTree = (spec.scope === "tree" || spec.scope === "descendants") && hasProcessTable();
		const info = tracksTree ? readProcess(this.pid) : undefined;
		const outlivesChild = spec.scope !== "child";
		this.#processes = info === undefined ? childOrGroup(direct, outlivesChild) : new ProcessTree(direct, info);
	}

	get hasExited(): boolean {
		return this.#exitStatus !== undefined;
	}

	/** Whether the program was sent a signal that asks it to exit. */
	get wasAskedToExit(): boolean {
		return this.#termination !== undefined;
	}

	/** Whether it was asked to exit before it did. Signals for the processes that a crash leaves behind do not count. */
	get exitedOnRequest(): boolean {
		return this.hasExited && this.#termination?.isAfterExit === false;
	}

	/** Forwards a signal that this process has received. */
	forward(signal: NodeJS.Signals): void {
		if (mayMeanStop(signal, this.#spec.killSignal)) {
			this.#mayExitUntilMs = this.#clock.monotonicMs() + this.#spec.killTimeoutMs;
		}

		if (signal === "SIGKILL") this.#killOverdue();
		else if (terminationSignals.has(signal) || signal === this.#spec.killSignal) this.#terminate(signal);
		else this.#processes.notify(signal);
	}

	/**
	 * Gives a forwarded signal time to stop the program, and returns whether the program is still running. The effect of
	 * a signal depends on the program: SIGQUIT stops nginx, for example, but only makes Java dump its threads.
	 */
	async survivesForwardedSignal(): Promise<boolean> {
		const clock = this.#clock;

		while (!this.hasExited && clock.monotonicMs() < this.#mayExitUntilMs) {
			const waiting = new AbortController();
			await Promise.race([this.exited, pause(this.#mayExitUntilMs - clock.monotonicMs(), clock, waiting.signal)]);
			waiting.abort();
		}

		return !this.hasExited;
	}

	/**
	 * Sends a reload signal once the program has a handler for it, because the signal would kill the program before that.
	 * Returns false if no handler appeared in time and the signal was sent anyway.
	 */
	async reload(signal: NodeJS.Signals): Promise<boolean> {
		const clock = this.#clock;
		// If the program has had a handler before, count the wait from now instead of from its start, because HAProxy has
		// no handler while it is still busy with the previous reload.
		const deadlineMs = (this.#hadHandler ? clock.monotonicMs() : this.#startedAtMs) + handlerWaitMsMax;

		for (let pollMs = pollMsMin; !this.hasExited; pollMs = nextPollMs(pollMs)) {
			this.#hadHandler = this.#processes.handles(signal);
			if (this.#hadHandler || clock.monotonicMs() >= deadlineMs) break;
			await pause(pollMs, clock);
		}

		this.#processes.notify(signal);
		return this.#hadHandler;
	}

	/**
	 * Sends the kill signal, and SIGKILL after the timeout. Resolves when no process is left. Can be called several
	 * times.
	 */
	stop(killSignal = this.#spec.killSignal): Promise<void> {
		this.#stopped ??= this.#stop(killSignal);
		return this.#stopped;
	}

	/**
	 * Stops the processes that an exited child left behind, if the child was asked to exit or crashed. Otherwise we
	 * assume that the child left them running on purpose.
	 */
	async cleanUp(): Promise<void> {
		const hasCrashed = this.#exitStatus?.code !== 0 && this.#spec.scope === "tree";
		if (hasCrashed || this.wasAskedToExit || this.#stopped !== undefined) await this.stop();
	}

	/** Sends SIGKILL to all processes. Returns whether there were any. */
	kill(): boolean {
		const wasRunning = this.#processes.isRunning();
		this.#processes.kill();
		return wasRunning;
	}

	#killOverdue(): void {
		if (this.kill()) this.#spec.onKill?.(this.#termination?.signal);
	}

	/**
	 * Asks the program to exit. A program in our process group has already received a signal that came from the terminal,
	 * and must not get it twice.
	 */
	#terminate(signal: NodeJS.Signals): void {
		const sentByTerminal = hasOwnSession(this.#spec) ? Promise.resolve(false) : wasSentByTerminal(signal);
		const sent = sentByTerminal.then((isFromTerminal) => this.#processes.terminate(signal, isFromTerminal));
		this.#termination = { signal, sent, isAfterExit: this.hasExited && !this.exitedOnRequest };
	}

	async #stop(killSignal: NodeJS.Signals | undefined): Promise<void> {
		const { killTimeoutMs } = this.#spec;
		const processes = this.#processes;

		// If the child has already exited on request, its remaining processes are shutting down and need no new signal.
		const isShuttingDown = this.hasExited && this.wasAskedToExit;
		if (!isShuttingDown && killSignal !== undefined) this.#terminate(killSignal);
		await this.#termination?.sent;

		const isOver = await this.#whileRunning(killTimeoutMs, (elapsedMs) => {
			const signal = this.#termination?.signal;
			const isOverdue = elapsedMs > killTimeoutMs / 2;
			if (signal !== undefined) processes.terminateRest(signal, isOverdue);
		});

		// Kill whatever is left. The `child` scope imitates envconsul, which does not wait for the killed process to exit.
		if (isOver) return;
		this.#killOverdue();
		if (this.#spec.scope !== "child") await this.#whileRunning(killWaitMsMax, () => processes.kill());
	}

	/** Repeats a step until no process is left or the timeout expires. Returns whether none is left. */
	async #whileRunning(timeoutMs: number, step: (elapsedMs: number) => void): Promise<boolean> {
		const clock = this.#clock;
		const beganMs = clock.monotonicMs();

		for (let pollMs = pollMsMin; this.#processes.isRunning(); pollMs = nextPollMs(pollMs)) {
			const elapsedMs = clock.monotonicMs() - beganMs;
			if (elapsedMs >= timeoutMs) return false;
			step(elapsedMs);

			const paused = pause(Math.min(pollMs, timeoutMs - elapsedMs), clock);
			await (this.hasExited ? paused : Promise.race([paused, this.exited]));
		}
		return true;
	}
}

/**
 * Returns whether a signal sent to this process could be a request to stop. For a container's main process, that
 * includes SIGUSR1, which is the stop signal of the HAProxy image.
 */
export function mayMeanStop(signal: NodeJS.Signals, killSignal: NodeJS.Signals | undefined): boolean {
	return terminationSignals.has(signal) || signal === killSignal || (signal === "SIGUSR1" && isMainProcess());
}

/**
 * Returns whether the program runs in a separate session. Under `nohup`, it needs one to survive the closing of the
 * terminal, because Node cannot start it with SIGHUP ignored.
 */
function hasOwnSession({ shell }: StopSpec): boolean {
	return shell || isUnderNohup();
}

function nextPollMs(pollMs: number): number {
	return Math.min(pollMsMax, Math.ceil(pollMs * 1.2));
}

function spawnProgram(spec: ProgramSpec): ChildProcess {
	const { file, args, env, scope, stdin = "inherit" } = spec;

	// Node cannot create a process group on its own, but `detached` creates a session, which includes a new group.
	const options = { env, detached: hasOwnSession(spec) };
	if (scope !== "tree" || !hasProcessTable())
		return spawn(file, args, { ...options, stdio: [stdin, "inherit", "inherit"] });

	// Pass the marker file at its fixed descriptor number, so that daemons can be recognized later. All descriptors
	// between the standard streams and that number stay unused.
	const markerDescriptor = openSync(treeMarker.path, "r");
	const unused = Array.from({ length: treeMarker.descriptor - 3 }, () => "ignore" as const);
	try {
		return spawn(file, args, { ...options, stdio: [stdin, "inherit", "inherit", ...unused, markerDescriptor] });
	} finally {
		closeSync(markerDescriptor);
	}
}
