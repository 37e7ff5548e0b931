import sortedBtree from "sorted-btree";
import { assert } from "../../lib/errors.ts";
import type { Journal } from "./journal.ts";
import { Cursor, cutPrefixed, visitFrom } from "./tree-nodes.ts";

// The package is CommonJS. For a default import, Node and esbuild provide all of `module.exports`, whereas Vitest
// provides only its `default` property. Accept both.
const BTree: typeof sortedBtree.default = "default" in sortedBtree ? sortedBtree.default : sortedBtree;

/** Compares strings in their native order. Only identical keys are equal. */
function compare(a: string, b: string): number {
	return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * A sorted map with a cheap `clone`: copies share their tree nodes until one of them is written. Keys come from
 * `byteOrderKey` or `compositeKey`.
 */
export class OrderedMap<Value> {
	#tree: InstanceType<typeof BTree<string, Value>>;
	#cursor: Cursor<Value>;
	readonly #journal: Journal | undefined;
	readonly #getSize: ((value: Value) => number) | undefined;
	#sizeBytes = 0;

	/**
	 * With a journal, changes made during a transaction can be undone. With `getSize`, the map tracks the total size of
	 * its values.
	 */
	constructor(journal?: Journal, getSize?: (value: Value) => number) {
		this.#journal = journal;
		this.#getSize = getSize;
		this.#tree = new BTree<string, Value>(undefined, compare);
		this.#cursor = new Cursor(this.#tree);
	}

	get size(): number {
		return this.#tree.size;
	}

	/**
	 * The total size of all values. Values that `takePrefixed` has moved out still count until they are passed to
	 * `subtractSize`.
	 */
	get sizeBytes(): number {
		return this.#sizeBytes;
	}

	/** Subtracts the size of a value that `takePrefixed` has moved out from `sizeBytes`. */
	subtractSize(value: Value): void {
		this.#sizeBytes -= this.#getSize?.(value) ?? 0;
	}

	get(key: string): Value | undefined {
		return this.#cursor.get(key);
	}

	has(key: string): boolean {
		return this.#tree.has(key);
	}

	set(key: string, value: Value): void {
		this.#recordChange(key, this.#cursor.set(key, value), value);
	}

	delete(key: string): boolean {
		// Look up the old value only if the size total or the journal needs it.
		const needsOldValue = this.#getSize !== undefined || this.#journal?.recording === true;
		if (needsOldValue) this.#recordChange(key, this.get(key), undefined);
		return this.#cursor.delete(key);
	}

	/** Returns the values in key order. Do not write while iterating; iterate over a clone instead. */
	values(): IterableIterator<Value> {
		return this.#tree.values();
	}

	entries(): IterableIterator<[string, Value]> {
		return this.#tree.entries();
	}

	/** Calls `visit` for each key that begins with `prefix`, in order, until it returns false. */
	forEachPrefixed(prefix: string, visit: (value: Value, key: string) => boolean | undefined): void {
		visitFrom(this.#tree, prefix, (key, value) => key.startsWith(prefix) && visit(value, key) !== false);
	}

	/**
	 * Calls `visit` for at most `countMax` values whose key begins with `prefix` and sorts after `after`, in order.
	 * Returns the last visited key, which can be passed as `after` to continue, or undefined if no values are left.
	 */
	visitSome(
		prefix: string,
		range: { readonly after: string | undefined; readonly countMax: number },
		visit: (value: Value) => void,
	): string | undefined {
		const { after, countMax } = range;
		let count = 0;
		let last: string | undefined;
		let isExhausted = true;

		visitFrom(this.#tree, after ?? prefix, (key, value) => {
			if (key === after) return true;
			if (!key.startsWith(prefix)) return false;
			if (count === countMax) {
				isExhausted = false;
				return false;
			}
			visit(value);
			count++;
			last = key;
			return true;
		});

		return isExhausted ? undefined : last;
	}

	/** Returns the values whose key begins with `prefix`, in key order. */
	listByPrefix(prefix: string): Value[] {
		const found: Value[] = [];
		this.forEachPrefixed(prefix, (value) => {
			found.push(value);
			return true;
		});
		return found;
	}

	/**
	 * Moves the values whose key begins with `prefix` to a new map. This is fast however many values there are. Do not
	 * call this in a transaction, because it cannot be undone.
	 */
	takePrefixed(prefix: string): OrderedMap<Value> {
		assert(this.#journal?.recording !== true, "a transaction must delete keys one by one");
		const taken = new OrderedMap<Value>();
		this.#cursor.reset();
		cutPrefixed(this.#tree, taken.#tree, prefix);
		return taken;
	}

	/** Returns the value with the lowest key that begins with `prefix`. */
	firstPrefixed(prefix: string): Value | undefined {
		const pair = this.#tree.getPairOrNextHigher(prefix);
		return pair?.[0].startsWith(prefix) ? pair[1] : undefined;
	}

	/** Returns the value with the highest key. */
	last(): Value | undefined {
		const key = this.#tree.maxKey();
		return key === undefined ? undefined : this.#tree.get(key);
	}

	/** Fails if the tree is damaged. For tests. */
	check(): void {
		this.#tree.checkValid(true);
	}

	clone(): OrderedMap<Value> {
		const copy = new OrderedMap<Value>();
		copy.#tree = this.#tree.clone();
		copy.#cursor = new Cursor(copy.#tree);
		// The nodes are now shared with the copy, so the cursor must no longer modify them in place.
		this.#cursor.reset();
		return copy;
	}

	/** Updates the total size after a key's value has changed, and records how to undo the change. */
	#recordChange(key: string, before: Value | undefined, after: Value | undefined): void {
		const getSize = this.#getSize;
		if (getSize !== undefined) {
			const addedBytes = after === undefined ? 0 : getSize(after);
			const removedBytes = before === undefined ? 0 : getSize(before);
			this.#sizeBytes += addedBytes - removedBytes;
		}
		if (this.#journal?.recording === true) this.#recordUndo(this.#journal, key, before);
	}

	#recordUndo(journal: Journal, key: string, before: Value | undefined): void {
		journal.onRollback(() => {
			if (before === undefined) this.delete(key);
			else this.set(key, before);
		});
	}
}
