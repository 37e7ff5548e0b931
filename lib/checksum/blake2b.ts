import { type Steps, withoutPause } from "../steps.ts";

const blockBytes = 128;
/** Number of bytes that are hashed between two pauses, which takes about a millisecond. */
const stepBytes = 32 * 1024;
const resultBytes = 32;

/** The initial state: the first 64 bits of the fractional parts of the square roots of 2 to 19, low word first (RFC 7693). */
const initial = Int32Array.of(
	...[0xf3bcc908, 0x6a09e667, 0x84caa73b, 0xbb67ae85, 0xfe94f82b, 0x3c6ef372, 0x5f1d36f1, 0xa54ff53a],
	...[0xade682d1, 0x510e527f, 0x2b3e6c1f, 0x9b05688c, 0xfb41bd6b, 0x1f83d9ab, 0x137e2179, 0x5be0cd19],
);

/** The order in which each round mixes the words of the block. Rounds 10 and 11 repeat the first two. */
const orders = [
	[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15],
	[14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3],
	[11, 8, 12, 0, 5, 2, 15, 13, 10, 14, 3, 6, 7, 1, 9, 4],
	[7, 9, 3, 1, 13, 12, 11, 14, 2, 6, 5, 10, 4, 0, 15, 8],
	[9, 0, 5, 7, 2, 4, 10, 15, 14, 1, 11, 12, 6, 8, 3, 13],
	[2, 12, 6, 10, 0, 11, 8, 3, 4, 13, 7, 5, 15, 14, 1, 9],
	[12, 5, 1, 15, 14, 13, 4, 10, 0, 7, 6, 3, 9, 2, 8, 11],
	[13, 11, 7, 14, 12, 1, 3, 9, 5, 0, 15, 4, 8, 6, 2, 10],
	[6, 15, 14, 9, 11, 3, 0, 8, 12, 2, 13, 7, 1, 4, 10, 5],
	[10, 2, 8, 4, 7, 6, 1, 5, 15, 11, 9, 14, 3, 12, 13, 0],
] as const;

/** The working vector and the words of the current block. A word has 64 bits: its low half is at `2 * position`, the high one behind it. */
const state = new Int32Array(32);
const words = new Int32Array(32);

/** Returns the BLAKE2b hash with 256 bits, without a key (RFC 7693). Node's own has always 512 bits, which is a different hash. */
export function blake2b256(data: Uint8Array): Uint8Array {
	return withoutPause(blake2b256InSteps(data));
}

/** Works like `blake2b256`. */
export function* blake2b256InSteps(data: Uint8Array): Steps<Uint8Array> {
	const hash = initial.slice();
	// The parameters: length of the result, no key, no tree.
	hash[0] = (hash[0] as number) ^ 0x01010000 ^ resultBytes;
	const block = new Uint8Array(blockBytes);
	const view = new DataView(block.buffer);
	let position = 0;
	do {
		const part = data.subarray(position, position + blockBytes);
		if (part.length < blockBytes) block.fill(0);
		block.set(part);
		for (let at = 0; at < words.length; at++) words[at] = view.getInt32(at * 4, true);
		position += part.length;
		compress(hash, position, position >= data.length);
		if (position % stepBytes === 0 && position < data.length) yield;
	} while (position < data.length);
	const result = new DataView(new ArrayBuffer(resultBytes));
	for (let at = 0; at < resultBytes / 4; at++) result.setInt32(at * 4, hash[at] as number, true);
	return new Uint8Array(result.buffer);
}

function compress(hash: Int32Array, byteCount: number, isLast: boolean): void {
	state.set(hash);
	state.set(initial, 16);
	state[24] = (state[24] as number) ^ byteCount;
	state[25] = (state[25] as number) ^ Math.floor(byteCount / 2 ** 32);
	if (isLast) {
		state[28] = ~(state[28] as number);
		state[29] = ~(state[29] as number);
	}
	for (let round = 0; round < 12; round++) {
		const order = orders[round % 10] as (typeof orders)[number];
		// The first four steps mix the columns, and the others the diagonals.
		for (let step = 0; step < 8; step++)
			mix(step & 3, step >> 2, order[2 * step] as number, order[2 * step + 1] as number);
	}
	for (let at = 0; at < 16; at++) {
		hash[at] = (hash[at] as number) ^ (state[at] as number) ^ (state[at + 16] as number);
	}
}

/** Runs the function G on the four words that begin in a column; `slope` is 1 for a diagonal. It works on variables, because a policy can have a megabyte. */
function mix(column: number, slope: number, first: number, second: number): void {
	const a = 2 * column;
	const b = 8 + 2 * ((column + slope) & 3);
	const c = 16 + 2 * ((column + 2 * slope) & 3);
	const d = 24 + 2 * ((column + 3 * slope) & 3);
	let aLow = state[a] as number;
	let aHigh = state[a + 1] as number;
	let bLow = state[b] as number;
	let bHigh = state[b + 1] as number;
	let cLow = state[c] as number;
	let cHigh = state[c + 1] as number;
	let dLow = state[d] as number;
	let dHigh = state[d + 1] as number;
	for (let half = 0; half < 2; half++) {
		const word = 2 * (half === 0 ? first : second);
		aHigh = (aHigh + bHigh + carry(aLow, bLow)) | 0;
		aLow = (aLow + bLow) | 0;
		aHigh = (aHigh + (words[word + 1] as number) + carry(aLow, words[word] as number)) | 0;
		aLow = (aLow + (words[word] as number)) | 0;
		// The words are rotated to the right by 32 and 24 bits in the first half, and by 16 and 63 bits in the second one.
		let low = dLow ^ aLow;
		let high = dHigh ^ aHigh;
		dLow = half === 0 ? high : joined(low, high, 16);
		dHigh = half === 0 ? low : joined(high, low, 16);
		cHigh = (cHigh + dHigh + carry(cLow, dLow)) | 0;
		cLow = (cLow + dLow) | 0;
		low = bLow ^ cLow;
		high = bHigh ^ cHigh;
		bLow = half === 0 ? joined(low, high, 24) : joined(high, low, 31);
		bHigh = half === 0 ? joined(high, low, 24) : joined(low, high, 31);
	}
	state[a] = aLow;
	state[a + 1] = aHigh;
	state[b] = bLow;
	state[b + 1] = bHigh;
	state[c] = cLow;
	state[c + 1] = cHigh;
	state[d] = dLow;
	state[d + 1] = dHigh;
}

/** Returns 1 if the sum of two unsigned numbers needs more than 32 bits. */
function carry(one: number, other: number): number {
	return ((one & other) | ((one | other) & ~((one + other) | 0))) >>> 31;
}

/** Returns the lower half of a word that is shifted to the right by 1 to 31 bits. */
function joined(low: number, high: number, bits: number): number {
	return (low >>> bits) | (high << (32 - bits));
}
