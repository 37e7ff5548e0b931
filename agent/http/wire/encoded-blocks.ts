import type { JsonPieces } from "../handler/reply.ts";

/**
 * A run of consecutive list items together with their encoded text, including the separators between them. Long lists
 * are encoded block by block, so that after a change, only the blocks with changed items have to be encoded again.
 */
export interface Block {
	readonly items: readonly unknown[];
	readonly bytes: Uint8Array;
}

/**
 * A block normally ends when it reaches this many items or characters. The item limit applies only if later responses
 * may share the block.
 */
const targetSize = { items: 64, characters: 64 * 1024 };
/**
 * A block may be smaller or larger than the target size by this factor, if that lets it end where a cached block
 * begins. Otherwise, one inserted item would shift all later blocks, and none of them could be reused.
 */
const sizeTolerance = 2;

/**
 * Looks up the blocks of earlier responses by their first item. Records are immutable, so a block can be reused as long
 * as a list has the same records in the same order. The cache holds only weak references; the responses keep the blocks
 * in memory.
 */
export class BlockCache {
	readonly #blocks = new WeakMap<object, WeakRef<Block>>();

	add(block: Block): void {
		const [first] = block.items;
		if (isObject(first) && this.#blocks.get(first)?.deref() !== block) this.#blocks.set(first, new WeakRef(block));
	}

	/** Returns the cached block that matches the items from position `start` on, if any. */
	find(items: readonly unknown[], start: number): Block | undefined {
		const first = items[start];
		const block = isObject(first) ? this.#blocks.get(first)?.deref() : undefined;
		if (block === undefined) return undefined;

		for (let at = 1; at < block.items.length; at++) if (block.items[at] !== items[start + at]) return undefined;
		return block;
	}

	/** Returns whether a cached block begins with this item. */
	hasBlockStartingWith(item: unknown): boolean {
		return isObject(item) && this.#blocks.has(item);
	}
}

function isObject(item: unknown): item is object {
	return typeof item === "object" && item !== null;
}

/** Returns the block that begins with the item at position `start`, either from the cache or by encoding it. */
export function nextBlock(
	{ items, encode }: JsonPieces,
	start: number,
	{
		pretty,
		separator,
		cache,
	}: { readonly pretty: boolean; readonly separator: string; readonly cache?: BlockCache | undefined },
): Block {
	const cached = cache?.find(items, start);
	if (cached !== undefined) return cached;

	let text = encode(items[start], pretty);
	let end = start + 1;
	/** The position at which the block must end. It is chosen once the block has reached its target size. */
	let endMax: number | undefined;

	while (end < items.length) {
		if (cache === undefined) {
			if (text.length >= targetSize.characters) break;
		} else {
			const fractionOfTarget = Math.max((end - start) / targetSize.items, text.length / targetSize.characters);
			// From half the target size on, end the block as soon as a cached block can follow it.
			if (fractionOfTarget >= 1 / sizeTolerance && cache.hasBlockStartingWith(items[end])) break;
			if (fractionOfTarget >= 1) endMax ??= findNextBlockStart(items, end, cache);
			if (end === endMax) break;
		}

		text += separator + encode(items[end++], pretty);
	}

	return { items: items.slice(start, end), bytes: Buffer.from(text) };
}

/** Returns the position of the next item that starts a cached block, or `from` if there is none nearby. */
function findNextBlockStart(items: readonly unknown[], from: number, cache: BlockCache): number {
	const end = Math.min(items.length, from + targetSize.items * (sizeTolerance - 1));
	for (let at = from; at < end; at++) if (cache.hasBlockStartingWith(items[at])) return at;
	return from;
}
