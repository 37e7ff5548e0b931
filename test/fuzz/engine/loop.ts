import { parentPort, workerData } from "node:worker_threads";
import { fakeRandom } from "../../../lib/env/testing/index.ts";
import type { NextPass, Target } from "../target.ts";
import { allowedMs, longestPassMs } from "./duration.ts";
import { type Finding, headerBytes, type LoopData, type LoopMessage } from "./loop-messages.ts";
import { createMutator } from "./mutate.ts";
import { shrink } from "./shrink.ts";
import { slowestFunction } from "./slowest-function.ts";

/** The branches that the instrumented code has reached since they were last cleared. */
export interface Edges {
	readonly counts: Uint32Array;
	readonly reached: number[];
	restart(): void;
}

const progressEveryMs = 1000;
/**
 * After this time, passes over the same input no longer count as progress, so that a parser that keeps pausing forever
 * is reported as hanging.
 */
const inputMsMax = 15_000;
const untimed: NextPass = () => undefined;

/** Looks for bugs and for inputs that reach new branches. Runs in its own thread until the main thread stops it. */
export function startLoop(target: Target, edges: Edges, words: readonly string[]): void {
	loop(target, edges, words).catch((error: unknown) => {
		// An error here is a bug in the fuzzer itself, and the main thread reports it.
		setImmediate(() => {
			throw error;
		});
	});
}

async function loop(target: Target, edges: Edges, words: readonly string[]): Promise<never> {
	const { seed, waitMs, corpus: saved, known, plain, shared } = workerData as LoopData;
	const { target: plainTarget } = (await import(plain)) as { readonly target: Target };
	const post = (message: LoopMessage) => parentPort?.postMessage(message);
	const header = new Uint32Array(shared, 0, 3);
	const current = new Uint8Array(shared, headerBytes);
	const reported = new Set(known);
	const coverage = new Coverage(edges);
	const corpus: Buffer[] = [];
	const random = fakeRandom(seed);

	const failureOf = (tried: Target, input: Buffer, nextPass = untimed) => {
		const endMs = performance.now() + inputMsMax;
		const showProgress = () => {
			if (performance.now() < endMs) header[2] = (header[2] ?? 0) + 1;
		};
		showProgress();
		return outcomeOf(tried, input, (ended) => {
			showProgress();
			nextPass(ended);
		});
	};
	const tryInput = async (input: Buffer) => {
		header[1] = input.length;
		current.set(input);
		header[0] = (header[0] ?? 0) + 1;
		edges.restart();

		const started = performance.now();
		const failure = await failureOf(target, input);
		const limitMs = allowedMs(target, input, waitMs);
		const isSlow = performance.now() - started > limitMs;
		const news = coverage.add();

		if (failure !== undefined && !reported.has(failure.key)) {
			reported.add(failure.key);
			const least = await shrink(
				input,
				async (smaller) => (await failureOf(plainTarget, smaller))?.key === failure.key,
			);
			post({ kind: "finding", finding: { ...failure, input: least } });
			coverage.forget();
		} else if (isSlow) {
			const slow = await measureSlowness(limitMs, (nextPass) => failureOf(plainTarget, input, nextPass));
			if (slow !== undefined && !reported.has(slow.key)) {
				reported.add(slow.key);
				post({ kind: "finding", finding: { ...slow, input } });
			}
			coverage.forget();
		}

		return failure === undefined ? news : undefined;
	};

	for (const sample of target.samples()) {
		const input = Buffer.from(sample as Uint8Array);
		if (input.length > target.bytesMax) continue;
		await tryInput(input);
		corpus.push(input);
	}
	for (const input of saved) {
		await tryInput(Buffer.from(input));
		corpus.push(Buffer.from(input));
	}
	post({ kind: "ready" });
	const mutator = createMutator({
		random,
		corpus,
		words: words.map((word) => Buffer.from(word, "latin1")),
		bytesMax: target.bytesMax,
	});
	for (let next = performance.now(); ; ) {
		// Half of the inputs are derived from the newest ones, which reach code that has not been explored yet.
		const from = random.next() < 0.5 ? Math.max(0, corpus.length - 50) : 0;
		const input = mutator.mutate(corpus[from + Math.floor(random.next() * (corpus.length - from))] as Buffer);
		const news = await tryInput(input);
		if (news !== undefined && input.length <= 4096) corpus.push(input);
		if (news === "branch") post({ kind: "new", input });
		if (performance.now() >= next) {
			next = performance.now() + progressEveryMs;
			post({ kind: "progress", inputs: header[0] ?? 0, edges: coverage.size, corpus: corpus.length });
		}
	}
}

async function outcomeOf(
	target: Target,
	input: Buffer,
	nextPass: NextPass,
): Promise<Omit<Finding, "input"> | undefined> {
	try {
		const result = target.run(input, nextPass);
		// An `await` takes longer than most parsers do.
		if (result instanceof Promise) await result;
		return undefined;
	} catch (error) {
		const { name = "", message = "", stack = "" } = error as Partial<Error>;
		const places = stack.split("\n").filter((line) => /^\s+at /.test(line));
		const place = places[0]?.replace(/[(:].*/, "").trim() ?? "";
		return { key: `${name} ${place} ${message.replaceAll(/["'`].*["'`]|\d+/gs, "").slice(0, 60)}`, text: stack };
	}
}

/** Measures an input again without instrumentation, and several times, because other programs can delay it. */
async function measureSlowness(
	waitMs: number,
	run: (nextPass: NextPass) => Promise<unknown>,
): Promise<Omit<Finding, "input"> | undefined> {
	let least = Number.POSITIVE_INFINITY;
	for (let attempt = 0; attempt < 4; attempt++) {
		least = Math.min(least, await longestPassMs(run));
		if (least <= waitMs) return undefined;
	}
	const place = await slowestFunction(() => run(untimed));
	return { key: `slow: ${place}`, text: `${least.toFixed(0)} ms, most of them in ${place}` };
}

/** The branches reached so far, and roughly how often a single input reached each. */
class Coverage {
	readonly #edges: Edges;
	readonly #seen = new Uint32Array(65536);
	size = 0;

	constructor(edges: Edges) {
		this.#edges = edges;
	}

	/** Adds the branches of the last input. Returns whether a branch or a hit count is new. */
	add(): "branch" | "count" | undefined {
		const { counts, reached } = this.#edges;
		const before = this.size;
		let isNew = false;

		for (const at of reached) {
			// Counts with the same number of binary digits are not distinguished.
			const digits = 1 << (32 - Math.clz32(counts[at] ?? 0));
			const seen = this.#seen[at] ?? 0;
			if (seen === 0) this.size++;
			if ((seen & digits) === 0) {
				this.#seen[at] = seen | digits;
				isNew = true;
			}
		}

		this.forget();
		return this.size > before ? "branch" : isNew ? "count" : undefined;
	}

	forget(): void {
		const { counts, reached } = this.#edges;
		for (const at of reached) counts[at] = 0;
		reached.length = 0;
	}
}
