import type { Logger } from "../log/index.ts";
import { isProcessOne } from "./process-one.ts";
import type { ChildExitStatus, StopSpec, SupervisedProgram } from "./supervisor.ts";
import { startWatchdog } from "./watchdog.ts";

/** The time for a command's `trap` after its tool was killed. It is short, because the next tool is about to start. */
const commandKillTimeoutMs = 1_000;

/** One run of the program of disco-template or disco-env ("the tool"). */
export interface Child {
	/** The program's name for the log, without its arguments, which may contain secrets. */
	readonly name: string;
	readonly program: Pick<SupervisedProgram, keyof SupervisedProgram>;
	/** Whether the name was an executable file at the start. If that disappears, the name is still no shell builtin. */
	readonly wasFile: boolean;
	/** Resolves when the run is over. */
	readonly ended: Promise<ChildExitStatus>;
}

type State =
	| { readonly kind: "idle" }
	| { readonly kind: "starting"; readonly launched: Promise<Child> }
	/**
	 * - `replacing`: we are stopping the child, so that another one can start.
	 * - `draining`: we have forwarded SIGTERM, so no change may disturb or replace the child.
	 * - `exited`: the child has exited on its own.
	 */
	| { readonly kind: "running" | "replacing" | "draining" | "exited"; readonly child: Child }
	/** Nothing starts any more. */
	| { readonly kind: "stopped"; readonly child: Child | undefined; readonly done: Promise<void> };

/** Runs one child at a time for a tool. It knows where the child is in its life, and the tool decides what is next. */
export class ChildSupervisor {
	readonly #log: Logger;
	readonly #compat: boolean;
	#state: State = { kind: "idle" };

	/** With `compat`, a forwarded signal is not expected to stop the child, as in consul-template and envconsul. */
	constructor(log: Logger, { compat }: { readonly compat: boolean }) {
		this.#log = log;
		this.#compat = compat;
	}

	get phase(): State["kind"] {
		return this.#state.kind;
	}

	get child(): Child | undefined {
		return "child" in this.#state ? this.#state.child : undefined;
	}

	/** Starts a child, unless the tool is stopping. Returns undefined in that case. Errors: those of `launch`. */
	async start(launch: () => Promise<Child>): Promise<Child | undefined> {
		if (this.#state.kind !== "idle") return undefined;
		const starting = { kind: "starting", launched: launch() } as const;
		this.#state = starting;

		try {
			const child = await starting.launched;
			if (this.phase !== "starting") return undefined;
			this.#state = { kind: "running", child };
			return child;
		} finally {
			if (this.phase === "starting") this.#state = { kind: "idle" };
		}
	}

	/** Waits for the end of a child. Returns undefined if we have stopped it ourselves. */
	async ownExit(child: Child): Promise<ChildExitStatus | undefined> {
		const exit = await child.ended;
		if (this.child !== child || this.phase === "replacing" || this.phase === "stopped") return undefined;

		if (this.phase === "running") this.#state = { kind: "exited", child };
		else this.#state = { kind: "stopped", child, done: child.program.cleanUp() };
		return exit;
	}

	/** Allows another start after the child has exited on its own. */
	forget(): void {
		if (this.#state.kind === "exited") this.#state = { kind: "idle" };
	}

	/**
	 * Returns whether the child has exited or is shutting down, so that a change must leave it alone. It first gives a
	 * recently forwarded signal time to stop the child.
	 */
	async isLeaving(): Promise<boolean> {
		if (this.phase === "running" && !this.#compat) await this.child?.program.survivesForwardedSignal();
		return this.phase === "draining" || this.phase === "stopped" || this.child?.program.hasExited === true;
	}

	/** Stops the running child, so that another one can start. */
	async vacate(): Promise<void> {
		if (this.#state.kind !== "running") return;
		const { child } = this.#state;
		this.#state = { kind: "replacing", child };

		await child.program.stop();
		// A process that has survived SIGKILL must not hold up its replacement forever.
		if (child.program.hasExited || this.#compat) await child.ended;
		if (this.phase === "replacing") this.#state = { kind: "idle" };
	}

	/** Forwards a signal that the tool has received. */
	forward(signal: NodeJS.Signals): void {
		const { child } = this;
		if (child === undefined) return;

		if (signal === "SIGTERM" && !this.#compat && this.phase === "running") this.#state = { kind: "draining", child };
		child.program.forward(signal);
	}

	/** Stops the child, also one that is just starting, and starts no other. Can be called several times. */
	stop(signal?: NodeJS.Signals): Promise<void> {
		const state = this.#state;
		if (state.kind === "stopped") return state.done;

		// A child that has exited on its own may have left daemons on purpose.
		const child = state.kind === "exited" ? undefined : this.child;
		const done = stopChildOf(state, signal);
		this.#state = { kind: "stopped", child, done };
		return done;
	}

	/** Sends SIGKILL to what is left of the child. `why` completes "because", and includes the remedy. */
	kill(why: string): void {
		const child = this.phase === "exited" ? undefined : this.child;
		if (child?.program.kill()) this.#log.warn(`killed ${child.name} with SIGKILL because ${why}`);
	}
}

async function stopChildOf(state: State, signal: NodeJS.Signals | undefined): Promise<void> {
	if (state.kind === "exited") return state.child.program.cleanUp();
	if ("child" in state) return state.child?.program.stop(signal);

	// The caller of `start` gets the error of a failed launch.
	if (state.kind === "starting") await (await state.launched.catch(() => undefined))?.program.stop(signal);
}

/**
 * Makes the program stop if the tool is killed, because it would keep its old data and its port unnoticed. A daemon
 * that has detached itself is not affected.
 */
export function guardProgram(program: SupervisedProgram, spec: StopSpec, log: Logger): void {
	if (program.hasExited) return;
	void program.exited.then(guard(spec.shell ? -program.pid : program.pid, spec.killTimeoutMs, log));
}

/**
 * Returns the `guard` of a short command. If it outlived a killed tool, it could load its older file after the next
 * tool's command has loaded the current one.
 */
export function guardCommand(log: Logger): (group: number) => () => void {
	return (group) => guard(-group, commandKillTimeoutMs, log);
}

function guard(target: number, killTimeoutMs: number, log: Logger): () => void {
	// The kernel already ends everything with a container's first process.
	if (isProcessOne()) return () => {};

	return startWatchdog(target, killTimeoutMs, ({ message }) =>
		log.warn(`a child will keep running if this process is killed: ${message}`),
	);
}

/** Returns the `onKill` of a program, which logs the SIGKILL at the end of the kill timeout. */
export function logKill(name: string, log: Logger): NonNullable<StopSpec["onKill"]> {
	return (signal) => {
		const remedy = signal === undefined ? "make it exit sooner" : `make it exit on ${signal}`;
		log.warn(`killed ${name} with SIGKILL because -exec-kill-timeout is over; ${remedy}, or raise the timeout`);
	};
}
