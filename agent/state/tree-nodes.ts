/**
 * Operations that the `sorted-btree` package does not provide: a cursor, an open-ended scan, and cutting out a range of
 * keys. They work directly on the package's internal nodes.
 */

import type sortedBtree from "sorted-btree";

/** The members of a `sorted-btree` node that this file needs. The package exports no type for them. */
interface Node {
	/** In a leaf, the keys of its entries. In an inner node, the highest key in each child's subtree. */
	keys: string[];
	values: unknown[];
	readonly isLeaf: boolean;
	/** Whether this node and its descendants are shared with a clone of the tree. */
	readonly isShared: true | undefined;
	readonly children?: Node[];
	size(): number;
	/**
	 * Returns a copy that may be modified. Its descendants are then shared, so they must be copied before they are
	 * modified.
	 */
	clone(): Node;
}

interface InnerNode extends Node {
	children: Node[];
	_size: number;
}

type Tree<Value> = InstanceType<typeof sortedBtree.default<string, Value>>;

/**
 * The cursor does not delete from leaves with this many keys or fewer. It calls the package instead, which also merges
 * small leaves.
 */
const leafKeysMin = 12;

/**
 * Reads and writes the keys of a tree. The cursor remembers where the last key was found, because most writes read
 * their key first and can then skip a second search. Call `reset` whenever the tree is cloned or modified by other
 * means.
 */
export class Cursor<Value> {
	readonly #tree: Tree<Value>;
	#key: string | undefined;
	/** The leaf that the key belongs in, or undefined if the key is greater than all keys in the tree. */
	#leaf: Node | undefined;
	/** The position in the leaf at which the key is stored, or would be inserted. */
	#position = 0;
	#isFound = false;
	/**
	 * The leaf's ancestors, starting at the root. `#seek` can overwrite them in place, because the tree's depth never
	 * changes without a `reset`.
	 */
	#parents: InnerNode[] = [];
	/** Whether the leaf or one of its ancestors is shared with a clone of the tree. */
	#isShared = false;

	constructor(tree: Tree<Value>) {
		this.#tree = tree;
	}

	get(key: string): Value | undefined {
		if (key !== this.#key) this.#seek(key);
		return this.#isFound ? (this.#leaf?.values[this.#position] as Value) : undefined;
	}

	/** Sets the value of a key and returns the previous value. */
	set(key: string, value: Value): Value | undefined {
		const before = this.get(key);
		const leaf = this.#writableLeaf();
		// Let the package handle leaves that cannot be modified in place, and full leaves, which must be split.
		if (leaf === undefined || (!this.#isFound && leaf.keys.length >= this.#tree.maxNodeSize)) {
			this.reset();
			this.#tree.set(key, value);
			return before;
		}

		const { keys, values } = leaf;
		if (!this.#isFound) {
			for (let at = keys.length; at > this.#position; at--) moveEntry(leaf, at - 1, at);
			for (const parent of this.#parents) parent._size++;
			this.#isFound = true;
		}

		// Replace the key, too, even though it is equal. The new value usually refers to the new key string, so this lets
		// the old string be garbage-collected.
		keys[this.#position] = key;
		values[this.#position] = value;
		return before;
	}

	/** Returns whether the key existed. */
	delete(key: string): boolean {
		if (key !== this.#key) this.#seek(key);
		if (!this.#isFound) return false;

		const leaf = this.#writableLeaf();
		// Let the package handle leaves that cannot be modified in place or may need merging. The same goes for a leaf's
		// last key, because the parents also store it.
		if (leaf === undefined || leaf.keys.length <= leafKeysMin || this.#position === leaf.keys.length - 1) {
			this.reset();
			return this.#tree.delete(key);
		}

		for (let at = this.#position + 1; at < leaf.keys.length; at++) moveEntry(leaf, at, at - 1);
		leaf.keys.pop();
		leaf.values.pop();
		for (const parent of this.#parents) parent._size--;
		this.#isFound = false;
		return true;
	}

	reset(): void {
		this.#key = undefined;
		this.#leaf = undefined;
		this.#parents = [];
	}

	/**
	 * Moves the cursor to a key. This is faster than the package's search, because it compares strings once per step
	 * instead of up to twice.
	 */
	#seek(key: string): void {
		let node: Node | undefined = rootOf(this.#tree);
		let isShared = false;
		for (let depth = 0; node?.children !== undefined; depth++) {
			isShared ||= node.isShared === true;
			this.#parents[depth] = node as InnerNode;
			node = node.children[lowerBound(node.keys, key)];
		}

		this.#key = key;
		this.#leaf = node;
		this.#isShared = isShared || node?.isShared === true;
		this.#position = node === undefined ? 0 : lowerBound(node.keys, key);
		this.#isFound = node?.keys[this.#position] === key;
	}

	/**
	 * Returns the leaf if it can be modified in place. That is not the case if a clone shares it. It may also not be the
	 * case if the value at the cursor is undefined, because the package lets all leaves with only undefined values share
	 * one array of values.
	 */
	#writableLeaf(): Node | undefined {
		return this.#isShared || this.#leaf?.values[this.#position] === undefined ? undefined : this.#leaf;
	}
}

function moveEntry({ keys, values }: Node, from: number, to: number): void {
	keys[to] = keys[from] as string;
	values[to] = values[from];
}

/**
 * Calls `visit` for each key from `first` onward, in order, until it returns false. The package's own range scan would
 * also search for the end of the range.
 */
export function visitFrom<Value>(
	tree: Tree<Value>,
	first: string,
	visit: (key: string, value: Value) => boolean,
): void {
	visitNode(rootOf(tree), first, visit);
}

/** Returns whether the traversal should continue. */
function visitNode<Value>(node: Node, first: string, visit: (key: string, value: Value) => boolean): boolean {
	const { keys, values, children } = node;
	const start = first === "" ? 0 : lowerBound(keys, first);
	for (let at = start; at < keys.length; at++) {
		const shouldContinue =
			children === undefined
				? visit(keys[at] as string, values[at] as Value)
				: visitNode(children[at] as Node, at === start ? first : "", visit);
		if (!shouldContinue) return false;
	}
	return true;
}

function rootOf<Value>(tree: Tree<Value>): Node {
	return (tree as unknown as { _root: Node })._root;
}

/** Returns the position of the first key that is not less than `key`. */
function lowerBound(keys: readonly string[], key: string): number {
	let low = 0;
	let high = keys.length;
	while (low < high) {
		const middle = (low + high) >> 1;
		if ((keys[middle] as string) < key) low = middle + 1;
		else high = middle;
	}
	return low;
}

/**
 * Moves the entries whose key begins with `prefix` to `taken`, which must be an empty tree. This copies only the nodes
 * along the two edges of the range, so it takes as long for a million entries as for a hundred.
 */
export function cutPrefixed<Value>(tree: Tree<Value>, taken: Tree<Value>, prefix: string): void {
	const root = rootOf(tree);
	const [inside, outside] = [true, false];
	setRoot(tree, selectByPrefix(root, prefix, outside));
	setRoot(taken, selectByPrefix(root, prefix, inside));
}

function setRoot<Value>(tree: Tree<Value>, selection: Node): void {
	let root = selection;
	// The package does not allow an inner node with a single child as the root, so descend past such nodes.
	while (!root.isLeaf && root.keys.length === 1) root = (root as InnerNode).children[0] as Node;
	if (root.keys.length === 0) tree.clear();
	else (tree as unknown as { _root: Node })._root = root;
}

/**
 * Returns a copy of a node that has only the entries whose key begins with `prefix`, or only the others if `isInside`
 * is false.
 */
function selectByPrefix(node: Node, prefix: string, isInside: boolean): Node {
	const copy = node.clone();
	const from = findFirstPosition(node.keys, (key) => key >= prefix);
	const to = findFirstPosition(node.keys, (key) => key > prefix && !key.startsWith(prefix));

	if (node.isLeaf) {
		copy.keys = selectRange(node.keys, from, to, isInside);
		copy.values = selectRange(node.values.slice(0, node.keys.length), from, to, isInside);
		return copy;
	}

	const inner = copy as InnerNode;
	// The range begins within the child at `from` and ends within the child at `to`. The children between them are
	// entirely inside it.
	const edges = new Set([from, to]);
	const kept = inner.children.flatMap((child, at) => {
		if (edges.has(at)) return [selectByPrefix(child, prefix, isInside)];
		const isChildInside = at > from && at < to;
		return isChildInside === isInside ? [child] : [];
	});

	inner.children = kept.filter((child) => child.keys.length > 0);
	inner.keys = inner.children.map((child) => child.keys.at(-1) as string);
	inner._size = inner.children.reduce((sum, child) => sum + child.size(), 0);
	return inner;
}

function selectRange<Item>(items: readonly Item[], from: number, to: number, isInside: boolean): Item[] {
	return isInside ? items.slice(from, to) : [...items.slice(0, from), ...items.slice(to)];
}

/**
 * Returns the position of the first key that satisfies a condition. All keys after it must satisfy the condition, too.
 */
function findFirstPosition(keys: readonly string[], condition: (key: string) => boolean): number {
	const at = keys.findIndex(condition);
	return at < 0 ? keys.length : at;
}
