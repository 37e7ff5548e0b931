/** Number of writes whose times are remembered. */
const writesMax = 1_024;

/** Remembers when the last writes of this server were proposed and applied, so that traces can show it. */
export class CommitTimes {
	readonly #times = new Map<number, { readonly startMs: number; readonly endMs: number }>();

	/** Times are in milliseconds since the Unix epoch. */
	add(index: number, startMs: number, endMs: number): void {
		this.#times.set(index, { startMs, endMs });
		if (this.#times.size <= writesMax) return;
		const [oldest = 0] = this.#times.keys();
		this.#times.delete(oldest);
	}

	of(index: number): { readonly startMs: number; readonly endMs: number } | undefined {
		return this.#times.get(index);
	}
}
