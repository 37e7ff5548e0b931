import { promisify } from "node:util";
import { constants, gzip } from "node:zlib";
import type { Clock } from "../../../lib/env/index.ts";
import { encodeJson, joinJsonElements } from "../../../lib/json/index.ts";
import type { JsonPieces } from "../handler/reply.ts";
import { elementText } from "./element-text.ts";
import { type Block, BlockCache, nextBlock } from "./encoded-blocks.ts";
import { EncodingScheduler } from "./encoding-scheduler.ts";
import { gzipPieces } from "./gzip-pieces.ts";

/** Time after which encoding yields to other tasks. */
const sliceMs = 1;
/** Lists with at most this many items and roughly this many characters are encoded in one step, without yielding. */
const shortList = { items: 32, characters: 128 * 1024 };
/** Minimum size of a response that is compressed for clients that accept gzip. */
const gzipBytesMin = 1400;
/**
 * Text up to this size is kept as a string instead of being converted to bytes. Node writes a string together with the
 * headers, in one system call and one packet, whereas bytes need two buffers. This allows 15% more responses per
 * second.
 */
const textBytesMax = 16 * 1024;
/**
 * Responses up to this size are joined into one buffer. Larger ones stay in several pieces, because joining them would
 * cost time and memory.
 */
const joinedBytesMax = 512 * 1024;
const jsonType = "application/json";

const encodingScheduler = new EncodingScheduler();

const gzipAsync = promisify(gzip);
const gzipOptions = { level: constants.Z_BEST_SPEED };

/** The body of a response, ready to be sent. */
export interface EncodedBody {
	/**
	 * A string if the body is at most `textBytesMax`, so that it is sent together with the headers. Several pieces if
	 * joining them would take too long.
	 */
	readonly content: string | Uint8Array | readonly Uint8Array[];
	readonly byteLength: number;
	readonly contentType: string;
	readonly isCompressed: boolean;
	/** Whether the content is a string with one byte per character. */
	readonly isAscii: boolean;
	/**
	 * The blocks (runs of encoded items) of a long list. This reference keeps them in memory, so that the next response
	 * can reuse them.
	 */
	readonly blocks?: readonly Block[] | undefined;
}

/**
 * The cache of encoded responses. The outer key is the variant (view, indentation and compression), of which there are
 * only a few. The inner key is the state's result that the response was built from, so an entry is freed together with
 * that result.
 */
export type EncodedResponses = Map<string, WeakMap<object, EncodedBody | Promise<EncodedBody>>>;

/**
 * Encodes a list or object, and caches the result if `pieces.shared` is set. A large one is encoded in time slices, and
 * clients that request it in the meantime share the promise. Small ones that need no compression, and those that are
 * already cached, are returned synchronously.
 */
export function encodePieces(
	pieces: JsonPieces,
	options: { readonly pretty: boolean; readonly gzip: boolean },
	encoded: EncodedResponses,
	clock: Clock,
): EncodedBody | Promise<EncodedBody> {
	const { shared } = pieces;
	if (shared === undefined) return encodeUncached(pieces, options, clock);

	const { source, view } = shared;
	const variant = `${view}${options.pretty ? " pretty" : ""}${options.gzip ? " gzip" : ""}`;
	let bySource = encoded.get(variant);
	if (bySource === undefined) {
		bySource = new WeakMap();
		encoded.set(variant, bySource);
	}

	const cached = bySource.get(source);
	if (cached !== undefined) return cached;

	const encoding = encodeUncached(pieces, options, clock);
	bySource.set(source, encoding);
	if (encoding instanceof Promise) {
		encoding.then(
			(body) => bySource.set(source, body),
			() => bySource.delete(source),
		);
	}
	return encoding;
}

function encodeUncached(
	pieces: JsonPieces,
	options: { readonly pretty: boolean; readonly gzip: boolean },
	clock: Clock,
): EncodedBody | Promise<EncodedBody> {
	const { open, items } = pieces;
	const texts = items.length > shortList.items ? undefined : encodeShort(pieces, options.pretty);
	if (texts === undefined) return encodeInSlices(pieces, options, clock);

	const text = joinJsonElements(open, closingBracket(open), texts, options.pretty, 0) + finalNewline(options.pretty);
	return maybeCompress(encodedText(text, jsonType), options.gzip);
}

/** Encodes the items of a short list. Returns undefined if they turn out to contain too much text. */
function encodeShort({ items, encode, isSelection }: JsonPieces, pretty: boolean): readonly string[] | undefined {
	const texts: string[] = [];
	let characters = 0;
	for (const item of items) {
		if (characters >= shortList.characters) return undefined;
		const text = isSelection === true && !pretty ? elementText(item, encode) : encode(item, pretty);
		characters += text.length;
		texts.push(text);
	}

	return texts;
}

/**
 * Minimum length of a list whose blocks are cached. Shorter lists are encoded in less than a millisecond, so caching is
 * not worth the memory.
 */
const sharedItemsMin = 512;

/** The block caches by item encoder, separately for compact and indented text. */
const blockCaches = { compact: new WeakMap<object, BlockCache>(), pretty: new WeakMap<object, BlockCache>() };

/**
 * Returns the cache of blocks that a response can share with earlier ones. Returns undefined for short lists, and for
 * lists that are not `shared`, because only records from the state are guaranteed not to change.
 */
function blockCacheFor({ shared, items, encode }: JsonPieces, pretty: boolean): BlockCache | undefined {
	if (shared === undefined || items.length < sharedItemsMin) return undefined;
	const byEncoder = blockCaches[pretty ? "pretty" : "compact"];
	const cache = byEncoder.get(encode) ?? new BlockCache();
	byEncoder.set(encode, cache);
	return cache;
}

/** Encodes the items in time slices, and compresses the result if requested. */
async function encodeInSlices(
	pieces: JsonPieces,
	{ pretty, gzip: isCompressed }: { readonly pretty: boolean; readonly gzip: boolean },
	clock: Clock,
): Promise<EncodedBody> {
	const { open, items } = pieces;
	const separator = pretty ? ",\n    " : ",";
	const cache = blockCacheFor(pieces, pretty);
	const options = { pretty, separator, cache };
	const blocks: Block[] = [];

	try {
		for (let next = 0, newBytes = 0; next < items.length; ) {
			// The `blocks` array serves as this response's identity in the scheduler.
			await encodingScheduler.next(blocks, newBytes);
			newBytes = 0;

			const endMs = clock.monotonicMs() + sliceMs;
			do {
				const block = nextBlock(pieces, next, options);
				blocks.push(block);
				next += block.items.length;
				newBytes += block.bytes.length;
			} while (next < items.length && clock.monotonicMs() < endMs);
		}

		const end = `${pretty ? "\n" : ""}${closingBracket(open)}${finalNewline(pretty)}`;
		const start = pretty ? `${open}\n    ` : open;
		const body = joinBlocks(blocks, { start, separator, end });
		if (cache === undefined) return await maybeCompress(body, isCompressed);

		const shared = blocksBackedByBody(body, blocks, { start, separator });
		for (const block of shared) cache.add(block);
		return await maybeCompress({ ...body, blocks: shared }, isCompressed);
	} finally {
		encodingScheduler.end(blocks);
	}
}

/** Builds a body from blocks by adding the text between and around them. */
function joinBlocks(
	blocks: readonly Block[],
	{ start, separator, end }: { readonly start: string; readonly separator: string; readonly end: string },
): EncodedBody {
	const between = Buffer.from(separator);
	const pieces: Uint8Array[] = [Buffer.from(start)];
	for (const { bytes } of blocks) pieces.push(bytes, between);
	// Replace the last separator with the closing text.
	pieces[pieces.length - 1] = Buffer.from(end);

	const byteLength = pieces.reduce((sum, { length }) => sum + length, 0);
	const content = byteLength > joinedBytesMax ? pieces : Buffer.concat(pieces, byteLength);
	return { content, byteLength, contentType: jsonType, isCompressed: false, isAscii: false };
}

/**
 * Returns the blocks to cache for a body. If the body was joined into one buffer, the returned blocks are views into
 * that buffer, so that the data is not kept twice.
 */
function blocksBackedByBody(
	{ content }: EncodedBody,
	blocks: readonly Block[],
	{ start, separator }: { readonly start: string; readonly separator: string },
): readonly Block[] {
	if (!(content instanceof Uint8Array)) return blocks;

	let offset = start.length;
	return blocks.map(({ items, bytes }) => {
		const from = offset;
		offset += bytes.length + separator.length;
		return { items, bytes: content.subarray(from, from + bytes.length) };
	});
}

function closingBracket(open: JsonPieces["open"]): string {
	return open === "[" ? "]" : "}";
}

/** Encodes a single value for one client. */
export function encodeValue(value: Parameters<typeof encodeJson>[0], pretty: boolean): EncodedBody {
	return encodedText(encodeJson(value, pretty) + finalNewline(pretty), jsonType);
}

export function encodedText(text: string, contentType: string): EncodedBody {
	const byteLength = Buffer.byteLength(text);
	const isAscii = byteLength === text.length;
	const content = byteLength <= textBytesMax ? text : Buffer.from(text);
	return { content, byteLength, contentType, isCompressed: false, isAscii };
}

/**
 * Compresses a body in the thread pool if the client accepts gzip and the body is large enough. Uses the fastest level,
 * because speed matters more than the last few percent of size.
 */
export function maybeCompress(body: EncodedBody, gzip: boolean): EncodedBody | Promise<EncodedBody> {
	if (!gzip || body.byteLength < gzipBytesMin) return body;

	const { content, contentType } = body;
	if (isPieces(content)) {
		return gzipPieces(content, gzipOptions).then((pieces) => ({
			content: pieces,
			byteLength: pieces.reduce((sum, { length }) => sum + length, 0),
			contentType,
			isCompressed: true,
			isAscii: false,
		}));
	}

	return gzipAsync(content, gzipOptions).then((compressed) => ({
		content: compressed,
		byteLength: compressed.byteLength,
		contentType,
		isCompressed: true,
		isAscii: false,
	}));
}

function isPieces(content: EncodedBody["content"]): content is readonly Uint8Array[] {
	return Array.isArray(content);
}

/** Returns the content as a list of pieces to be written in order. */
export function contentPieces(content: EncodedBody["content"]): readonly (string | Uint8Array)[] {
	return isPieces(content) ? content : [content];
}

function finalNewline(pretty: boolean): string {
	return pretty ? "\n" : "";
}
