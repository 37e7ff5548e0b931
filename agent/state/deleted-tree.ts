import { byteOrderKey } from "./byte-order.ts";
import type { OrderedMap } from "./ordered-map.ts";
import type { KvRecord, WriteOrigin } from "./records.ts";

/**
 * The records that one large recursive KV delete has removed. To avoid blocking the event loop, the follow-up work
 * (adding tombstones, subtracting sizes and recording history) processes them later, a batch at a time. An instance is
 * also a cursor over the records, so each of these tasks needs its own instance.
 */
export class DeletedTree {
	readonly index: number;
	readonly origin: WriteOrigin;
	readonly #records: OrderedMap<KvRecord>;
	/** Number of records that `take` has returned. */
	#takenCount = 0;
	/** The key in `#records` of the last record that `take` returned. */
	#lastKey: string | undefined;

	constructor(index: number, origin: WriteOrigin, records: OrderedMap<KvRecord>) {
		this.index = index;
		this.origin = origin;
		this.#records = records;
	}

	/** Whether `take` has returned all records. */
	get isDrained(): boolean {
		return this.#takenCount === this.#records.size;
	}

	/** Returns up to `countMax` more records, in byte order. */
	take(countMax: number): readonly KvRecord[] {
		const next: KvRecord[] = [];
		if (this.isDrained) return next;
		this.#lastKey = this.#records.visitSome("", { after: this.#lastKey, countMax }, (record) => next.push(record));
		this.#takenCount += next.length;
		return next;
	}

	/** Returns the record of a deleted key that `take` has not returned yet. */
	getRemaining(key: string): KvRecord | undefined {
		const orderKey = byteOrderKey(key);
		const isRemaining = !this.isDrained && (this.#lastKey === undefined || orderKey > this.#lastKey);
		return isRemaining ? this.#records.get(orderKey) : undefined;
	}

	/** Returns whether the delete removed this key, regardless of whether `take` has returned it. */
	has(key: string): boolean {
		return this.#records.has(byteOrderKey(key));
	}

	/** Returns whether a deleted key begins with `prefix`. */
	hasKeyWithPrefix(prefix: string): boolean {
		return this.#records.firstPrefixed(byteOrderKey(prefix)) !== undefined;
	}
}
