import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { assertEntrySize, logClosed, logNotStarted } from "./log-errors.ts";
import { paced } from "./paced.ts";
import type { Committed, ForeignSnapshot, LogState, ReplicatedLog, StateMachine } from "./replicated-log.ts";

/**
 * An in-memory log for a single server (`disco agent -dev`). Applies each command immediately and loses everything when
 * the process exits.
 */
export class MemoryLog<Result> implements ReplicatedLog<Result> {
	readonly #machine: StateMachine<Result>;
	/** `stopped`: not started yet, or closed. `leader`: running. `failed`: a command could not be applied. */
	#role: "stopped" | "leader" | "failed" = "stopped";
	#failure: DiscoError | undefined;
	#index = 0;
	/** Set while a large command is still being applied. */
	#completing: Promise<void> | undefined;

	constructor(options: { readonly machine: StateMachine<Result> }) {
		this.#machine = options.machine;
	}

	async start(): Promise<void> {
		this.#role = "leader";
		// The durable log uses index 1 for an internal entry. Skip it here too, so that both logs give commands the same
		// indexes.
		this.#index = 1;
	}

	async propose(command: Uint8Array): Promise<Committed<Result>> {
		this.#assertRunning();
		assertEntrySize(command);
		while (this.#completing !== undefined) await this.#completing;

		const index = this.#index + 1;
		try {
			const result = this.#machine.apply(index, command);
			this.#index = index;
			this.#completing = this.#machine.complete?.()?.then(() => {
				this.#completing = undefined;
			});
			return { index, result };
		} catch (error) {
			this.#role = "failed";
			this.#failure = new DiscoError("LOG_FAILED", `entry ${index} cannot be applied: ${errorMessage(error)}`, {
				cause: error,
			});
			throw this.#failure;
		}
	}

	async verifyLeader(): Promise<void> {
		this.#assertRunning();
	}

	async barrier(): Promise<number> {
		this.#assertRunning();
		return this.#index;
	}

	async restore({ pieces, newestIndex, options, yieldToEventLoop }: ForeignSnapshot): Promise<number> {
		this.#assertRunning();
		await this.#completing;

		// Commands that are proposed while the pieces are being read apply to the old state and are discarded with it.
		await this.#machine.restore(paced(pieces, yieldToEventLoop), options);
		this.#index = Math.max(this.#index, newestIndex) + 1;
		return this.#index;
	}

	state(): LogState {
		return {
			role: this.#role,
			knownLeader: this.#role === "leader",
			lastContactMs: 0,
			term: 1,
			lastIndex: this.#index,
			appliedIndex: this.#index,
			snapshotIndex: 0,
			pendingCount: 0,
		};
	}

	async close(): Promise<void> {
		if (this.#role === "leader") this.#role = "stopped";
	}

	#assertRunning(): void {
		if (this.#failure !== undefined) throw this.#failure;
		// An index of 0 means that `start` has never been called.
		if (this.#role !== "leader") throw this.#index === 0 ? logNotStarted() : logClosed();
	}
}
