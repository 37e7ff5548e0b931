import { BoundedMap } from "../../../lib/collections/bounded-map.ts";

/** Number of writes whose times are remembered. */
const writesMax = 1_024;

/** Remembers when this server's most recent writes were proposed and applied, so that traces can show those times. */
export class CommitTimes {
	readonly #times = new BoundedMap<number, { readonly startMs: number; readonly endMs: number }>({
		entriesMax: writesMax,
	});

	/** Times are in milliseconds since the Unix epoch. */
	add(index: number, startMs: number, endMs: number): void {
		this.#times.set(index, { startMs, endMs });
	}

	get(index: number): { readonly startMs: number; readonly endMs: number } | undefined {
		return this.#times.peek(index);
	}
}
