/**
 * Stores values under prefixes and finds all stored prefixes of a given key.
 *
 * A search does one hash lookup for each distinct prefix length, up to the length of the key. This is fast in practice,
 * because clients watch similar prefixes, such as `service/api/`, so only a few lengths are in use.
 */
export class PrefixMap<Value> {
	readonly #values = new Map<string, Value>();
	/** Maps a length to the number of prefixes that have it. */
	readonly #lengths = new Map<number, number>();

	get size(): number {
		return this.#values.size;
	}

	get(prefix: string): Value | undefined {
		return this.#values.get(prefix);
	}

	set(prefix: string, value: Value): void {
		if (!this.#values.has(prefix)) this.#lengths.set(prefix.length, (this.#lengths.get(prefix.length) ?? 0) + 1);
		this.#values.set(prefix, value);
	}

	delete(prefix: string): void {
		if (!this.#values.delete(prefix)) return;
		const remaining = (this.#lengths.get(prefix.length) ?? 1) - 1;
		if (remaining === 0) this.#lengths.delete(prefix.length);
		else this.#lengths.set(prefix.length, remaining);
	}

	clear(): void {
		this.#values.clear();
		this.#lengths.clear();
	}

	/** Returns the prefixes in the order in which they were added. */
	prefixes(): IterableIterator<string> {
		return this.#values.keys();
	}

	/**
	 * Calls `visit` for each stored prefix of `key`, including the key itself. `visit` may delete the prefix that it
	 * receives.
	 */
	forEachPrefixOf(key: string, visit: (value: Value, prefix: string) => void): void {
		if (this.#values.size === 0) return;
		for (const length of this.#lengths.keys()) {
			if (length > key.length) continue;
			const prefix = key.slice(0, length);
			const value = this.#values.get(prefix);
			if (value !== undefined) visit(value, prefix);
		}
	}
}
