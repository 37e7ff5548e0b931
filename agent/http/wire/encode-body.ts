import { promisify } from "node:util";
import { constants, gzip } from "node:zlib";
import type { Clock } from "../../../lib/env/index.ts";
import { encodeJson, joined } from "../../../lib/json/index.ts";
import type { JsonPieces } from "../handler/reply.ts";
import { elementText } from "./element-text.ts";
import { type Block, BlockCache, nextBlock } from "./encoded-blocks.ts";
import { EncodingTurns } from "./encoding-turns.ts";
import { gzipPieces } from "./gzip-pieces.ts";

/** Time after which encoding gives other tasks a turn. */
const sliceMs = 1;
/** Lists with up to as many items and about as much text are encoded immediately. */
const shortList = { items: 32, characters: 128 * 1024 };
/** Minimum size of answers that are compressed for clients that accept it. */
const gzipBytesMin = 1400;
/**
 * Text up to this size stays a string. Node writes it together with the headers, in one system call and one packet, whereas bytes need two
 * buffers. This allows 15 % more answers per second.
 */
const textBytesMax = 16 * 1024;
/** Larger answers stay in several pieces, because copying them would take time and memory. */
const joinedBytesMax = 512 * 1024;
const jsonType = "application/json";

const encodingTurns = new EncodingTurns();

const gzipAsync = promisify(gzip);
const gzipOptions = { level: constants.Z_BEST_SPEED };

/** The bytes of an answer, ready to be sent. */
export interface EncodedBody {
	/** A string up to `textBytesMax`, which is sent with the headers in one piece. Several pieces if joining them would take too long. */
	readonly content: string | Uint8Array | readonly Uint8Array[];
	readonly byteLength: number;
	readonly contentType: string;
	readonly isCompressed: boolean;
	/** Whether a string has as many bytes as characters. */
	readonly isAscii: boolean;
	/** The parts of a long list, which keep those in memory that the next answer can repeat. */
	readonly blocks?: readonly Block[] | undefined;
	/** How the answer was last sent, so that the same bytes can be sent again. Only for answers that several clients may get. */
	readonly sent?: SentResponse;
}

/** The head of an answer, and all of its bytes if it is sent often. */
export interface SentResponse {
	head: string;
	/** The rest of the head, which contains the time. */
	end: string;
	bytes: Buffer | undefined;
}

/** Encoded answers by their variant, of which there are few, and by the object that they were made from. They are freed with that object. */
export type EncodedResponses = Map<string, WeakMap<object, EncodedBody | Promise<EncodedBody>>>;

/**
 * Returns the bytes of a list or object. Large ones are encoded in slices, once for all clients that ask in the meantime. Others, and
 * those that are already encoded, are returned without a promise.
 */
export function encodePieces(
	pieces: JsonPieces,
	options: { readonly pretty: boolean; readonly gzip: boolean },
	encoded: EncodedResponses,
	clock: Clock,
): EncodedBody | Promise<EncodedBody> {
	const { shared } = pieces;
	if (shared === undefined) return made(pieces, options, clock);

	const { source, view } = shared;
	const variant = `${view}${options.pretty ? " pretty" : ""}${options.gzip ? " gzip" : ""}`;
	let kept = encoded.get(variant);
	if (kept === undefined) {
		kept = new WeakMap();
		encoded.set(variant, kept);
	}

	const cached = kept.get(source);
	if (cached !== undefined) return cached;

	const response = made(pieces, options, clock);
	if (!(response instanceof Promise)) {
		const body = forMany(response);
		kept.set(source, body);
		return body;
	}
	const later = response.then(forMany);
	kept.set(source, later);
	later.then(
		(body) => kept.set(source, body),
		() => kept.delete(source),
	);
	return later;
}

/** Lists the fields, because a spread with a further field takes several microseconds. */
function forMany({ content, byteLength, contentType, isCompressed, isAscii, blocks }: EncodedBody): EncodedBody {
	return {
		content,
		byteLength,
		contentType,
		isCompressed,
		isAscii,
		blocks,
		sent: { head: "", end: "", bytes: undefined },
	};
}

function made(
	pieces: JsonPieces,
	options: { readonly pretty: boolean; readonly gzip: boolean },
	clock: Clock,
): EncodedBody | Promise<EncodedBody> {
	const { open, items } = pieces;
	const texts = items.length > shortList.items ? undefined : encodeShort(pieces, options.pretty);
	if (texts === undefined) return encodedInSlices(pieces, options, clock);
	const text = joined(open, closing(open), texts, options.pretty, 0) + finalNewline(options.pretty);
	return squeezed(encodedText(text, jsonType), options.gzip);
}

/** Returns undefined if there is much text. */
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

/** Encoding shorter lists takes less than a millisecond, so their blocks are not worth the memory. */
const sharedItemsMin = 512;

/** The blocks of answers by the encoder of their items, separately for indented text. */
const blockCaches = { compact: new WeakMap<object, BlockCache>(), pretty: new WeakMap<object, BlockCache>() };

/** Returns the blocks that an answer can share with earlier ones. Only records of the state are certain not to change. */
function blockCacheFor({ shared, items, encode }: JsonPieces, pretty: boolean): BlockCache | undefined {
	if (shared === undefined || items.length < sharedItemsMin) return undefined;
	const byEncoder = blockCaches[pretty ? "pretty" : "compact"];
	const cache = byEncoder.get(encode) ?? new BlockCache();
	byEncoder.set(encode, cache);
	return cache;
}

/** Encodes the items in slices, and compresses them. */
async function encodedInSlices(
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
			await encodingTurns.next(blocks, newBytes);
			newBytes = 0;
			const endMs = clock.monotonicMs() + sliceMs;
			do {
				const block = nextBlock(pieces, next, options);
				blocks.push(block);
				next += block.items.length;
				newBytes += block.bytes.length;
			} while (next < items.length && clock.monotonicMs() < endMs);
		}
		const end = `${pretty ? "\n" : ""}${closing(open)}${finalNewline(pretty)}`;
		const start = pretty ? `${open}\n    ` : open;
		const body = bodyOf(blocks, { start, separator, end });
		if (cache === undefined) return await squeezed(body, isCompressed);
		const shared = blocksIn(body, blocks, { start, separator });
		for (const block of shared) cache.add(block);
		return await squeezed({ ...body, blocks: shared }, isCompressed);
	} finally {
		encodingTurns.end(blocks);
	}
}

/** Puts the text between and around the blocks. */
function bodyOf(
	blocks: readonly Block[],
	{ start, separator, end }: { readonly start: string; readonly separator: string; readonly end: string },
): EncodedBody {
	const between = Buffer.from(separator);
	const pieces: Uint8Array[] = [Buffer.from(start)];
	for (const { bytes } of blocks) pieces.push(bytes, between);
	pieces[pieces.length - 1] = Buffer.from(end);
	const byteLength = pieces.reduce((sum, { length }) => sum + length, 0);
	const content = byteLength > joinedBytesMax ? pieces : Buffer.concat(pieces, byteLength);
	return { content, byteLength, contentType: jsonType, isCompressed: false, isAscii: false };
}

/** Returns the blocks of a body. If its text is in one piece, they share its memory. */
function blocksIn(
	{ content }: EncodedBody,
	blocks: readonly Block[],
	{ start, separator }: { readonly start: string; readonly separator: string },
): readonly Block[] {
	if (!(content instanceof Uint8Array)) return blocks;
	let next = start.length;
	return blocks.map(({ items, bytes }) => {
		const from = next;
		next += bytes.length + separator.length;
		return { items, bytes: content.subarray(from, from + bytes.length) };
	});
}

function closing(open: JsonPieces["open"]): string {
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
 * Compresses a body in the thread pool if the client accepts this and the body is large enough. It uses the fastest level, because speed
 * matters more than the last per cent.
 */
export function squeezed(body: EncodedBody, gzip: boolean): EncodedBody | Promise<EncodedBody> {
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

/** Returns the parts that have to be written one after the other. */
export function piecesOf(content: EncodedBody["content"]): readonly (string | Uint8Array)[] {
	return isPieces(content) ? content : [content];
}

function finalNewline(pretty: boolean): string {
	return pretty ? "\n" : "";
}
