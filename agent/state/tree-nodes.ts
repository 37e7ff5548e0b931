/** Operations that `sorted-btree` lacks. They work on its nodes. */
import type sortedBtree from "sorted-btree";

/** The parts of a node of `sorted-btree` that this file needs. The package exports no type for them. */
interface Node {
	/** The keys of a leaf, or the last key below each child. */
	keys: string[];
	values: unknown[];
	readonly isLeaf: boolean;
	/** Whether a clone of the tree has this node and those below it, too. */
	readonly isShared: true | undefined;
	readonly children?: Node[];
	size(): number;
	/** Returns a node that may be changed. The nodes below are then shared, so they are copied before they change. */
	clone(): Node;
}

interface InnerNode extends Node {
	children: Node[];
	_size: number;
}

type Tree<Value> = InstanceType<typeof sortedBtree.default<string, Value>>;

/** Returns the value of a key. It compares strings once for each step of the search, where the package compares them up to twice. */
export function valueIn<Value>(tree: Tree<Value>, key: string): Value | undefined {
	for (let node: Node | undefined = rootOf(tree); node !== undefined; ) {
		const at = positionOf(node.keys, key);
		if (node.children === undefined) return node.keys[at] === key ? (node.values[at] as Value) : undefined;
		node = node.children[at];
	}
	return undefined;
}

/** Sets the value of a key and returns the former one. An existing key needs only one search, unless a clone shares its leaf. */
export function swapValue<Value>(tree: Tree<Value>, key: string, value: Value): Value | undefined {
	let before: Value | undefined;
	let isShared = false;
	for (let node: Node | undefined = rootOf(tree); node !== undefined; ) {
		const at = positionOf(node.keys, key);
		isShared ||= node.isShared === true;
		if (node.children === undefined && node.keys[at] === key) {
			before = node.values[at] as Value;
			// Leaves whose values are all undefined share one array.
			if (isShared || before === undefined) break;
			// The value usually has the new string, too, so the old one can be freed.
			node.keys[at] = key;
			node.values[at] = value;
			return before;
		}
		node = node.children?.[at];
	}
	tree.set(key, value);
	return before;
}

function rootOf<Value>(tree: Tree<Value>): Node {
	return (tree as unknown as { _root: Node })._root;
}

/** Returns the position of the first key that is not below `key`. */
function positionOf(keys: readonly string[], key: string): number {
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
 * Moves the entries whose key begins with `prefix` to `taken`, an empty tree. This copies only the nodes along the two edges, so it takes the same time for
 * a hundred entries and for a million.
 */
export function cutPrefixed<Value>(tree: Tree<Value>, taken: Tree<Value>, prefix: string): void {
	const root = rootOf(tree);
	setRoot(tree, selected(root, prefix, false));
	setRoot(taken, selected(root, prefix, true));
}

function setRoot<Value>(tree: Tree<Value>, selection: Node): void {
	let root = selection;
	// Only a leaf may be a root with a single entry.
	while (!root.isLeaf && root.keys.length === 1) root = (root as InnerNode).children[0] as Node;
	if (root.keys.length === 0) tree.clear();
	else (tree as unknown as { _root: Node })._root = root;
}

/** Returns a copy of a node with the entries whose key begins with `prefix`, or with all others. */
function selected(node: Node, prefix: string, isInside: boolean): Node {
	const copy = node.clone();
	const from = firstAt(node.keys, (key) => key >= prefix);
	const to = firstAt(node.keys, (key) => key > prefix && !key.startsWith(prefix));
	if (node.isLeaf) {
		copy.keys = cut(node.keys, from, to, isInside);
		copy.values = cut(node.values.slice(0, node.keys.length), from, to, isInside);
		return copy;
	}
	const inner = copy as InnerNode;
	// The prefix begins within the child at `from`, and ends within the one at `to`. Those between them are completely inside.
	const edges = new Set([from, to]);
	const kept = inner.children.flatMap((child, at) => {
		if (edges.has(at)) return [selected(child, prefix, isInside)];
		return (at > from && at < to) === isInside ? [child] : [];
	});
	inner.children = kept.filter((child) => child.keys.length > 0);
	inner.keys = inner.children.map((child) => child.keys.at(-1) as string);
	inner._size = inner.children.reduce((sum, child) => sum + child.size(), 0);
	return inner;
}

function cut<Item>(items: readonly Item[], from: number, to: number, isInside: boolean): Item[] {
	return isInside ? items.slice(from, to) : [...items.slice(0, from), ...items.slice(to)];
}

/** Returns the position of the first key that fulfils a condition which all keys after it fulfil, too. */
function firstAt(keys: readonly string[], condition: (key: string) => boolean): number {
	const at = keys.findIndex(condition);
	return at < 0 ? keys.length : at;
}
