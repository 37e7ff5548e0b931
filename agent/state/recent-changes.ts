/** Minimum number of changes that are remembered. */
const rememberedMin = 1_024;

/**
 * Tracks the most recently changed names. A reader that keeps a copy of a large table remembers its position here, so
 * that it only has to look at what has changed since.
 */
export class RecentChanges {
	#names: string[] = [];
	#end = 0;

	/** The position after the last change. */
	get end(): number {
		return this.#end;
	}

	/**
	 * Records a change, even one that is undone later. Returns true if the older half of the changes was dropped to make
	 * room.
	 */
	add(name: string): boolean {
		this.#names.push(name);
		this.#end++;
		if (this.#names.length < 2 * rememberedMin) return false;
		this.#names = this.#names.slice(rememberedMin);
		return true;
	}

	/** Records that too many names changed to list them. */
	forget(): void {
		this.#names = [];
		this.#end++;
	}

	/** Returns the names that changed after this position, or undefined if there were too many changes. */
	since(position: number): ReadonlySet<string> | undefined {
		const first = this.#names.length - (this.#end - position);
		return first < 0 ? undefined : new Set(this.#names.slice(first));
	}
}
