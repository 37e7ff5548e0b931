import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../lib/env/index.ts";
import type { KeySecrets } from "../dependencies/index.ts";

/** The value of one dependency. Each new value gets a new object, so that `!==` detects a change. */
export interface Received {
	readonly value: unknown;
	readonly secrets?: KeySecrets;
}

interface Options {
	readonly clock: Clock;
	/** Whether to call `onChange` even if the new data is equal to the stored data. */
	readonly reportEqual: boolean;
	readonly onChange: (id: string) => void;
}

/** Stores the received data by dependency ID, and tracks how long each dependency's reads have been failing. */
export class ReceivedData {
	readonly #values = new Map<string, Received>();
	/** Dependencies whose last read failed, with the time of the first of the consecutive failures. */
	readonly #failingSinceMs = new Map<string, number>();
	/** Buffers the data that arrives while a template is being executed. Undefined between executions. */
	#held: (readonly [id: string, value: unknown, secrets: KeySecrets | undefined])[] | undefined;
	readonly #options: Options;

	constructor(options: Options) {
		this.#options = options;
	}

	get(id: string): Received | undefined {
		return this.#values.get(id);
	}

	/** Stores new data and reports the change. Between `hold` and `release`, both are deferred. */
	receive(id: string, value: unknown, secrets?: KeySecrets): void {
		if (this.#held !== undefined) {
			this.#held.push([id, value, secrets]);
			return;
		}

		// Skip equal values, which are common. For example, every registration changes the index of `services`, but rarely
		// its content.
		const known = this.#values.get(id);
		const received = secrets === undefined ? { value } : { value, secrets };
		if (!this.#options.reportEqual && isDeepStrictEqual(known, received)) return;

		this.#values.set(id, received);
		this.#options.onChange(id);
	}

	/** Freezes the data until `release`, so that an execution sees a consistent state. */
	hold(): void {
		this.#held = [];
	}

	/** Stores the data that has arrived since `hold`. */
	release(): void {
		const arrived = this.#held ?? [];
		this.#held = undefined;
		for (const [id, value, secrets] of arrived) this.receive(id, value, secrets);
	}

	/** Records whether the last read of a dependency succeeded. Returns true if this differs from the previous read. */
	recordRead(id: string, succeeded: boolean): boolean {
		const wasHealthy = !this.#failingSinceMs.has(id);
		if (succeeded === wasHealthy) return false;

		if (succeeded) this.#failingSinceMs.delete(id);
		else this.#failingSinceMs.set(id, this.#options.clock.monotonicMs());
		return true;
	}

	/**
	 * Returns the earliest monotonic time since which one of these dependencies has been failing, or undefined if none is
	 * failing.
	 */
	earliestFailureAtMs(ids: ReadonlySet<string>): number | undefined {
		const since = [...this.#failingSinceMs].flatMap(([id, sinceMs]) => (ids.has(id) ? [sinceMs] : []));
		return since.length === 0 ? undefined : Math.min(...since);
	}

	forget(id: string): void {
		this.#values.delete(id);
		this.#failingSinceMs.delete(id);
	}
}
