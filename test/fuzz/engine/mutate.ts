import type { Random } from "../../../lib/env/index.ts";

/** Derives new inputs from known ones. */
export interface Mutator {
	mutate(input: Buffer): Buffer;
}

export interface MutatorDependencies {
	readonly random: Random;
	/** Known inputs, from which parts are taken. */
	readonly corpus: readonly Buffer[];
	/** Tokens that the parser recognizes. */
	readonly words: readonly Buffer[];
	readonly bytesMax: number;
}

/** The size limit for most inputs. Only repeating a part produces larger ones. */
const usualBytesMax = 4096;
const repeatRate = 1 / 50;
const numbers = [0, 1, 0x7f, 0x80, 0xff, 0x7fff, 0x8000, 0xffff, 0x7fffffff, 0x80000000, 0xffffffff];
const texts = [
	"0",
	"-1",
	"1e999",
	"9007199254740993",
	"18446744073709551616",
	"é",
	"\u{1f600}",
	"\ufeff",
	"\r\n",
	"__proto__",
];

export function createMutator({ random, corpus, words, bytesMax }: MutatorDependencies): Mutator {
	const below = (limit: number) => Math.floor(random.next() * limit);
	const oneOf = <Item>(items: readonly Item[]) => items[below(items.length)] as Item;

	const part = (input: Buffer) => {
		const from = below(input.length);
		return input.subarray(from, from + 1 + below(Math.min(input.length - from, 1 << below(10))));
	};

	const replaced = (input: Buffer, at: number, length: number, by: Uint8Array) =>
		Buffer.concat([input.subarray(0, at), by, input.subarray(at + length)]);

	const number = () => {
		const bytes = Buffer.alloc(1 << below(3));
		const value = oneOf(numbers) % 2 ** (8 * bytes.length);
		if (below(4) === 0) bytes.writeUIntLE(value, 0, bytes.length);
		else bytes.writeUIntBE(value, 0, bytes.length);
		return bytes;
	};

	const edits: readonly ((input: Buffer, at: number) => Buffer)[] = [
		(input, at) => replaced(input, at, 1, Uint8Array.of((input[at] ?? 0) ^ (1 << below(8)))),
		(input, at) => replaced(input, at, 1, Uint8Array.of(below(256))),
		(input, at) => replaced(input, at, 1, Uint8Array.of((input[at] ?? 0) + below(33) - 16)),
		(input, at) => replaced(input, at, 1 + below(1 << below(8)), Buffer.alloc(0)),
		(input, at) => input.subarray(0, at),
		(input, at) => replaced(input, at, 0, part(input)),
		(input, at) => replaced(input, at, 0, part(oneOf(corpus))),
		(input, at) => replaced(input, at, below(16), part(oneOf(corpus))),
		(input, at) => Buffer.concat([input.subarray(0, at), oneOf(corpus).subarray(at)]),
		(input, at) => replaced(input, at, 0, Buffer.from(oneOf(texts))),
		(input, at) => {
			const bytes = number();
			return replaced(input, at, bytes.length, bytes);
		},
		(input, at) => replaced(input, at, 0, words.length === 0 ? number() : oneOf(words)),
		(input, at) => {
			const word = words.length === 0 ? number() : oneOf(words);
			return replaced(input, at, word.length, word);
		},
	];

	/**
	 * Repeats a part until the input is as large as allowed. This finds work and nesting that grow faster than the input.
	 */
	const repeat = (input: Buffer) => {
		const repeated = input.length === 0 ? Buffer.from("[") : below(3) === 0 ? oneOf([...words, input]) : part(input);
		const at = below(input.length + 1);
		const size = Math.max(repeated.length, (bytesMax >> below(6)) - input.length);
		return replaced(input, at, 0, Buffer.alloc(size, repeated.length === 0 ? "a" : repeated)).subarray(0, bytesMax);
	};

	return {
		mutate(input) {
			let result = input;
			for (let edit = 1 << below(4); edit > 0; edit--) {
				result = oneOf(edits)(result, below(result.length + 1)).subarray(0, Math.min(usualBytesMax, bytesMax));
			}
			return random.next() < repeatRate ? repeat(result) : result;
		},
	};
}
