/** The number of extra backends, which new routes can take without a reload. */
const spareBackends = 32;

/** Assigns backend numbers. A key keeps its number, and a freed number is not reused until the next table. */
export class BackendNumbers {
	readonly #previous: ReadonlyMap<string, number>;
	readonly #taken: Set<number>;
	#next = 1;
	#count: number;

	constructor(previous: ReadonlyMap<string, number>, count: number) {
		this.#previous = previous;
		this.#taken = new Set(previous.values());
		this.#count = count;
	}

	/** Returns the number for a key. Call it only once per key. */
	of(key: string): number {
		const kept = this.#previous.get(key);
		if (kept !== undefined) return kept;
		while (this.#taken.has(this.#next)) this.#next++;
		this.#taken.add(this.#next);
		return this.#next;
	}

	/** Returns the number of backends that the file needs. It changes only when the spare ones have run out. */
	count(): number {
		if (this.#count === 0 || this.#next > this.#count) this.#count = this.#taken.size + spareBackends;
		return this.#count;
	}
}
