/** Minimum number of changes that are remembered. */
const rememberedMin = 1_024;

/**
 * Tracks the most recently changed names. Each change has a position, which counts up from 0. A reader that keeps a
 * copy of a large table remembers `end`, and later passes it to `since` to find out which names it has to reload.
 */
export class RecentChanges {
	#names: string[] = [];
	#end = 0;

	/** The position after the last change. */
	get end(): number {
		return this.#end;
	}

	/**
	 * Records a change. It stays recorded even if its transaction is rolled back, which only causes an unnecessary
	 * reload. Returns true if the older half of the changes was dropped to make room.
	 */
	add(name: string): boolean {
		this.#names.push(name);
		this.#end++;
		if (this.#names.length < 2 * rememberedMin) return false;
		this.#names = this.#names.slice(rememberedMin);
		return true;
	}

	/** Records that too many names changed to list them. `since` then returns undefined for all earlier positions. */
	forget(): void {
		this.#names = [];
		this.#end++;
	}

	/**
	 * Returns the names that changed after this position, or undefined if some of those changes are no longer remembered.
	 */
	since(position: number): ReadonlySet<string> | undefined {
		const first = this.#names.length - (this.#end - position);
		return first < 0 ? undefined : new Set(this.#names.slice(first));
	}
}
