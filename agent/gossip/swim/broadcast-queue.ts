interface Broadcast {
	readonly name: string | undefined;
	readonly message: Uint8Array;
	readonly onFinished: (() => void) | undefined;
	/** A sequence number. Newer messages have higher ones. */
	readonly order: number;
	/** How many times the message has been sent. */
	transmits: number;
}

/**
 * Queues messages that should reach every member. Each message is transmitted several times, more often in a larger
 * pool. `take` prefers the messages that have been sent least often, then the longest that still fits, then the newest.
 */
export class BroadcastQueue {
	readonly #transmitLimit: () => number;
	readonly #countMax: number;
	readonly #onPush: (() => void) | undefined;
	/**
	 * The queued messages, grouped by how many times they have been sent: `#tiers[0]` holds the unsent ones. Each tier is
	 * sorted in the order that `take` prefers: longest first, then newest.
	 */
	readonly #tiers: Broadcast[][] = [];
	readonly #byName = new Map<string, Broadcast>();
	#count = 0;
	#nextOrder = 0;

	/** When the queue exceeds `countMax` messages, it drops one of those that have been sent most often. */
	constructor(options: {
		readonly transmitLimit: () => number;
		readonly countMax: number;
		readonly onPush?: () => void;
	}) {
		this.#onPush = options.onPush;
		this.#transmitLimit = options.transmitLimit;
		this.#countMax = options.countMax;
	}

	get size(): number {
		return this.#count;
	}

	/**
	 * Adds a message. A named message replaces the queued one with the same name. `onFinished` is called when the message
	 * has been sent often enough, replaced or dropped.
	 */
	push(
		message: Uint8Array,
		options: { readonly name?: string; readonly onFinished?: (() => void) | undefined } = {},
	): void {
		const { name, onFinished } = options;
		if (name !== undefined) {
			const replaced = this.#byName.get(name);
			if (replaced !== undefined) this.#drop(replaced);
		}

		const broadcast = { name, message, onFinished, order: this.#nextOrder++, transmits: 0 };
		if (name !== undefined) this.#byName.set(name, broadcast);
		this.#insert(broadcast);

		if (this.#count > this.#countMax) this.#dropMostSent();
		this.#onPush?.();
	}

	/**
	 * Returns the messages for one packet. Their total size is at most `limitBytes`, including `overheadBytes` for each.
	 * Each counts as sent once more, and leaves the queue when it reaches the transmit limit.
	 */
	take(limitBytes: number, overheadBytes: number): readonly Uint8Array[] {
		if (this.#count === 0) return [];

		const taken: Broadcast[] = [];
		let remainingBytes = limitBytes;
		for (const tier of this.#tiers) {
			for (;;) {
				// Take the longest message that fits. The list is sorted by length.
				const at = firstIndex(tier, ({ message }) => message.length + overheadBytes <= remainingBytes);
				const broadcast = tier[at];
				if (broadcast === undefined) break;

				remainingBytes -= broadcast.message.length + overheadBytes;
				tier.splice(at, 1);
				this.#count--;
				taken.push(broadcast);
			}
		}

		const limit = this.#transmitLimit();
		for (const broadcast of taken) {
			broadcast.transmits++;
			if (broadcast.transmits >= limit) this.#finish(broadcast);
			else this.#insert(broadcast);
		}
		return taken.map(({ message }) => message);
	}

	#insert(broadcast: Broadcast): void {
		while (this.#tiers.length <= broadcast.transmits) this.#tiers.push([]);
		const tier = this.#tiers[broadcast.transmits] as Broadcast[];
		const position = firstIndex(tier, (other) => !isBefore(other, broadcast));
		tier.splice(position, 0, broadcast);
		this.#count++;
	}

	#drop(broadcast: Broadcast): void {
		const tier = this.#tiers[broadcast.transmits] ?? [];
		const at = tier.indexOf(broadcast);
		if (at < 0) return;
		tier.splice(at, 1);
		this.#count--;
		this.#finish(broadcast);
	}

	#dropMostSent(): void {
		for (let transmits = this.#tiers.length - 1; transmits >= 0; transmits--) {
			const leastPreferred = this.#tiers[transmits]?.at(-1);
			if (leastPreferred !== undefined) {
				this.#drop(leastPreferred);
				return;
			}
		}
	}

	#finish(broadcast: Broadcast): void {
		if (broadcast.name !== undefined && this.#byName.get(broadcast.name) === broadcast)
			this.#byName.delete(broadcast.name);
		broadcast.onFinished?.();
	}
}

/** Returns whether `a` sorts before `b` within a tier: it is longer, or equally long and newer. */
function isBefore(a: Broadcast, b: Broadcast): boolean {
	return a.message.length > b.message.length || (a.message.length === b.message.length && a.order > b.order);
}

/**
 * Returns the first index at which `predicate` is true, or the list's length if there is none. This is a binary search,
 * so `predicate` must also be true for all later items.
 */
function firstIndex<T>(list: readonly T[], predicate: (item: T) => boolean): number {
	let low = 0;
	let high = list.length;
	while (low < high) {
		const middle = (low + high) >> 1;
		if (predicate(list[middle] as T)) high = middle;
		else low = middle + 1;
	}
	return low;
}
