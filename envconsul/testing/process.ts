import type { Clock } from "../../lib/env/index.ts";
import type { ChildExitStatus } from "../../lib/process/supervisor.ts";

/** A process that exits when the simulation says so, or `stopMs` after it was asked to. */
export class ModelProcess {
	readonly pid = 1;
	readonly exited: Promise<ChildExitStatus>;
	hasExited = false;
	wasAskedToExit = false;
	onReload: () => void = () => {};
	onExit: () => void = () => {};
	readonly #clock: Clock;
	readonly #stopMs: number;
	#resolve: (exit: ChildExitStatus) => void = () => {};

	constructor(clock: Clock, stopMs: number) {
		this.#clock = clock;
		this.#stopMs = stopMs;
		this.exited = new Promise((resolve) => {
			this.#resolve = resolve;
		});
	}

	get exitedOnRequest(): boolean {
		return this.hasExited && this.wasAskedToExit;
	}

	exit(code: number | null, signal: NodeJS.Signals | null = null): void {
		if (this.hasExited) return;
		this.hasExited = true;
		this.onExit();
		this.#resolve({ code, signal });
	}

	async stop(): Promise<void> {
		if (this.hasExited) return;
		this.wasAskedToExit = true;
		this.#clock.after(this.#stopMs, () => this.exit(null, "SIGTERM"));
		await this.exited;
	}

	forward(): void {
		void this.stop();
	}

	kill(): boolean {
		const wasRunning = !this.hasExited;
		this.exit(null, "SIGKILL");
		return wasRunning;
	}

	async reload(): Promise<boolean> {
		if (!this.hasExited) this.onReload();
		return true;
	}

	async survivesForwardedSignal(): Promise<boolean> {
		return !this.hasExited;
	}

	async cleanUp(): Promise<void> {
		await this.exited;
	}
}
