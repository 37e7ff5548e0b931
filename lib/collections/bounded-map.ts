export interface MapLimits<Key, Value> {
	readonly entriesMax?: number;
	/** Limits the sum of the weights that `set` was given. */
	readonly weightMax?: number;
	/** Called for each entry that is evicted, replaced or deleted. */
	readonly onRemoved?: (key: Key, value: Value) => void;
}

/** A map that evicts its least recently used entries when it exceeds a limit. It iterates from the least to the most recently used. */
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

	/** Counts as a use of the entry. */
	get(key: Key): Value | undefined {
		const entry = this.#entries.get(key);
		if (entry === undefined) return undefined;
		this.#entries.delete(key);
		this.#entries.set(key, entry);
		return entry.value;
	}

	/** Does not count as a use, and is faster than `get`. If a map is only read this way, it evicts the entries that were set first. */
	peek(key: Key): Value | undefined {
		return this.#entries.get(key)?.value;
	}

	has(key: Key): boolean {
		return this.#entries.has(key);
	}

	/** An entry that alone weighs more than the limit is not stored, and only removes the former value of its key. */
	set(key: Key, value: Value, weight = 1): void {
		this.delete(key);
		if (weight > this.#weightMax) return;
		this.#entries.set(key, { value, weight });
		this.#weight += weight;
		if (this.#fits()) return;
		for (const oldest of this.#entries.keys()) {
			this.delete(oldest);
			if (this.#fits()) return;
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

	#fits(): boolean {
		return this.#entries.size <= this.#entriesMax && this.#weight <= this.#weightMax;
	}
}
