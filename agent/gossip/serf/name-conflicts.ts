import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Address, Clock } from "../../../lib/env/index.ts";

const retentionMs = 10 * 60_000;
const namesMax = 16;

/**
 * Records names that two members both claimed within the last ten minutes. One of the two agents stops in that case,
 * and this record helps an operator to find it.
 */
export class NameConflicts {
	readonly #clock: Pick<Clock, "monotonicMs">;
	readonly #seen = new BoundedMap<string, { readonly text: string; readonly atMs: number }>({ entriesMax: namesMax });

	constructor(clock: Pick<Clock, "monotonicMs">) {
		this.#clock = clock;
	}

	add(name: string, known: Address, other: Address): void {
		this.#seen.set(name, {
			text: `${name} ${formatAddress(known)} ${formatAddress(other)}`,
			atMs: this.#clock.monotonicMs(),
		});
	}

	/**
	 * Returns one line for each conflict, oldest first: the name, the known member's address and the other address,
	 * separated by spaces.
	 */
	recent(): readonly string[] {
		const sinceMs = this.#clock.monotonicMs() - retentionMs;
		return [...this.#seen.values()].filter(({ atMs }) => atMs > sinceMs).map(({ text }) => text);
	}
}

function formatAddress({ host, port }: Address): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
