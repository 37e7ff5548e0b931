import { byteOrderKey } from "./byte-order.ts";
import type { OrderedMap } from "./ordered-map.ts";
import type { KvRecord, WriteOrigin } from "./records.ts";

/**
 * The keys that one large recursive delete has removed. The tombstones and the history process them later, in slices.
 * Each consumer has its own instance, because an instance tracks how far it has been read.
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

	has(key: string): boolean {
		return this.#records.has(byteOrderKey(key));
	}

	/** Returns whether a deleted key begins with `prefix`. */
	hasBelow(prefix: string): boolean {
		return this.#records.firstPrefixed(byteOrderKey(prefix)) !== undefined;
	}
}
