/** The number of extra backends, which new routes can take without a reload. */
const spareBackends = 32;

/**
 * Assigns the numbers of HAProxy's backends while one route table is built. A route's key keeps its number from the
 * previous table. The number of a route that has just been removed is not reused until the next table.
 */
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

	/**
	 * Returns the key's previous number, or else the lowest free one. Call it only once per key, because a new number is
	 * not remembered under its key.
	 */
	assign(key: string): number {
		const previousNumber = this.#previous.get(key);
		if (previousNumber !== undefined) return previousNumber;

		while (this.#taken.has(this.#next)) this.#next++;
		this.#taken.add(this.#next);
		return this.#next;
	}

	/**
	 * Returns the number of backends that the configuration file needs. It changes only when the spare ones have run out.
	 */
	count(): number {
		if (this.#count === 0 || this.#next > this.#count) this.#count = this.#taken.size + spareBackends;
		return this.#count;
	}
}
