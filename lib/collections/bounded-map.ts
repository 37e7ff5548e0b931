export interface MapLimits<Key, Value> {
	readonly entriesMax?: number;
	/** Limits the total weight of all entries. A weight is any measure of size that the caller passes to `set`. */
	readonly weightMax?: number;
	/** Called for each entry that is evicted, replaced or deleted. */
	readonly onRemoved?: (key: Key, value: Value) => void;
}

/**
 * A map that evicts its least recently used entries when it exceeds a limit. It iterates from the least to the most
 * recently used.
 */
export class BoundedMap<Key, Value> {
	readonly #entries = new Map<Key, { readonly value: Value; readonly weight: number }>();
	readonly #entriesMax: number;
	readonly #weightMax: number;
	readonly #onRemoved: MapLimits<Key, Value>["onRemoved"];
	#weight = 0;

	constructor(limits: MapLimits<Key, Value>) {
		this.#entriesMax = limits.entriesMax ?? Number.POSITIVE_INFINITY;
		this.#weightMax = limits.weightMax ?? Number.POSITIVE_INFINITY;
		this.#onRemoved = limits.onRemoved;
	}

	get size(): number {
		return this.#entries.size;
	}

	/** Returns a value and marks its entry as recently used. */
	get(key: Key): Value | undefined {
		const entry = this.#entries.get(key);
		if (entry === undefined) return undefined;

		// A Map iterates in insertion order, so inserting the entry again makes it the newest.
		this.#entries.delete(key);
		this.#entries.set(key, entry);
		return entry.value;
	}

	/**
	 * Returns a value without marking it as used, which is faster than `get`. A map that is read only this way evicts its
	 * entries in insertion order.
	 */
	peek(key: Key): Value | undefined {
		return this.#entries.get(key)?.value;
	}

	has(key: Key): boolean {
		return this.#entries.has(key);
	}

	/**
	 * Stores a value. An entry that exceeds the weight limit on its own is not stored, but the key's previous value is
	 * still removed.
	 */
	set(key: Key, value: Value, weight = 1): void {
		this.delete(key);
		if (weight > this.#weightMax) return;

		this.#entries.set(key, { value, weight });
		this.#weight += weight;

		if (this.#isWithinLimits()) return;
		for (const oldest of this.#entries.keys()) {
			this.delete(oldest);
			if (this.#isWithinLimits()) return;
		}
	}

	delete(key: Key): boolean {
		const entry = this.#entries.get(key);
		if (entry === undefined) return false;

		this.#entries.delete(key);
		this.#weight -= entry.weight;
		this.#onRemoved?.(key, entry.value);
		return true;
	}

	clear(): void {
		for (const key of this.#entries.keys()) this.delete(key);
	}

	keys(): Iterable<Key> {
		return this.#entries.keys();
	}

	*values(): Iterable<Value> {
		for (const { value } of this.#entries.values()) yield value;
	}

	*[Symbol.iterator](): Iterator<[Key, Value]> {
		for (const [key, { value }] of this.#entries) yield [key, value];
	}

	#isWithinLimits(): boolean {
		return this.#entries.size <= this.#entriesMax && this.#weight <= this.#weightMax;
	}
}
