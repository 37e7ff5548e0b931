import type { RE2JS } from "re2js";
import type { Steps } from "./steps.ts";

/** The program that re2js compiles an expression to. It has the form of Go's `regexp/syntax.Prog`. */
interface Program {
	readonly start: number;
	readonly inst: readonly Instruction[];
}

interface Instruction {
	readonly op: number;
	/** The next instruction. */
	readonly out: number;
	/** The other next instruction of a choice, or the conditions of an assertion such as `^`. */
	readonly arg: number;
	matchRune(rune: number): boolean;
}

const op = {
	alt: 1,
	altMatch: 2,
	capture: 3,
	assertion: 4,
	match: 6,
	nothing: 7,
	rune: 8,
	oneRune: 9,
	any: 10,
	anyInLine: 11,
} as const;
const condition = { lineStart: 1, lineEnd: 2, textStart: 4, textEnd: 8, wordEdge: 16, noWordEdge: 32 } as const;
const lineFeed = 0x0a;
/** Stands for the characters before and after the text. */
const none = -1;

/**
 * Returns whether the expression matches somewhere in the text, and yields after every `stepWork` instructions. The matchers of re2js cannot be
 * interrupted, so this one runs its program: it follows all possible paths at the same time, one character after the other.
 */
export function* findInSteps(pattern: RE2JS, text: string, stepWork: number): Steps<boolean> {
	const paths = new Paths(pattern.re2().prog as Program);
	let before = none;
	for (let at = 0; ; at += before > 0xffff ? 2 : 1) {
		const rune = text.codePointAt(at) ?? none;
		if (paths.advance(rune, conditionsBetween(before, rune))) return true;
		if (rune === none) return false;
		before = rune;
		if (paths.work < stepWork) continue;
		paths.work = 0;
		yield;
	}
}

/** The instructions that the text so far leads to. */
class Paths {
	/** Number of instructions that were run. */
	work = 0;
	readonly #program: Program;
	/** The number of the last character for which each instruction was run. */
	readonly #ranFor: Uint32Array;
	#character = 0;
	#waiting: number[] = [];

	constructor(program: Program) {
		this.#program = program;
		this.#ranFor = new Uint32Array(program.inst.length);
	}

	/** Continues all paths with a character, and begins a new one there. Returns true if one is complete before this character. */
	advance(rune: number, conditions: number): boolean {
		const open = this.#waiting;
		this.#waiting = [];
		this.#character++;
		for (let at: number | undefined = this.#program.start; at !== undefined; at = open.pop()) {
			if (this.#ranFor[at] === this.#character) continue;
			this.#ranFor[at] = this.#character;
			this.work++;
			const instruction = this.#program.inst[at] as Instruction;
			if (instruction.op === op.match) return true;
			if (instruction.op === op.alt || instruction.op === op.altMatch) open.push(instruction.out, instruction.arg);
			else if (passes(instruction, conditions)) open.push(instruction.out);
			else if (consumes(instruction, rune)) this.#waiting.push(instruction.out);
		}
		return false;
	}
}

/** Returns whether a path continues after the instruction without a character. */
function passes({ op: kind, arg }: Instruction, conditions: number): boolean {
	return kind === op.capture || kind === op.nothing || (kind === op.assertion && (arg & ~conditions) === 0);
}

function consumes(instruction: Instruction, rune: number): boolean {
	if (rune === none) return false;
	if (instruction.op === op.rune || instruction.op === op.oneRune) return instruction.matchRune(rune);
	return instruction.op === op.any || (instruction.op === op.anyInLine && rune !== lineFeed);
}

function conditionsBetween(before: number, after: number): number {
	let conditions: number = isWord(before) === isWord(after) ? condition.noWordEdge : condition.wordEdge;
	if (before === none) conditions |= condition.textStart;
	if (before === none || before === lineFeed) conditions |= condition.lineStart;
	if (after === none) conditions |= condition.textEnd;
	if (after === none || after === lineFeed) conditions |= condition.lineEnd;
	return conditions;
}

const wordCharacters = Uint8Array.from({ length: 128 }, (_, code) => Number(/\w/.test(String.fromCharCode(code))));

function isWord(rune: number): boolean {
	return rune >= 0 && rune < wordCharacters.length && wordCharacters[rune] === 1;
}
