import { writeFileSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { bundleTarget } from "./bundle.ts";
import { formatCorpusLine, readCorpus, writeCorpus } from "./corpus.ts";
import { type Finding, headerBytes, type LoopData, type LoopMessage } from "./loop-messages.ts";

export interface FuzzOptions {
	/** The time to spend on random inputs. It starts after the samples, some of which have the maximum size. */
	readonly timeMs: number;
	/** Passes that take longer than this are reported. */
	readonly waitMs: number;
	readonly seed: number;
	/** Whether inputs that reach new code are added to the corpus. */
	readonly isKept: boolean;
	say(line: string): void;
}

/** An input that takes longer than this is treated as an infinite loop. */
const hangMs = 20_000;
const hangAtEndMs = 2000;
const heapMiB = 512;
const inputBytesMax = 4 * 1024 * 1024;
const shownMax = 500;
/** The key prefix for exceptions that the parser throws asynchronously, where its caller cannot catch them. */
const uncaught = "uncaught";
/** Larger inputs are not kept, because the corpus is part of the repository. */
const keptBytesMax = 200;
const keptMax = 150;

/** Fuzzes a parser, and returns the number of distinct bugs found. */
export async function fuzz(name: string, { timeMs, waitMs, seed, isKept, say }: FuzzOptions): Promise<number> {
	const bundles = await bundleTarget(name);
	const corpus = readCorpus(name);
	const found: Buffer[] = [];
	const findings: Finding[] = [];

	const report = (finding: Finding) => {
		findings.push(finding);
		const line = formatCorpusLine(Buffer.from(finding.input));
		const shown = line.length > shownMax ? `${line.slice(0, shownMax)}... (${finding.input.length} bytes)` : line;
		const path = `node_modules/.cache/fuzz/${name}-${seed}-${findings.length}`;
		writeFileSync(path, finding.input);
		say(
			`${name}: FOUND ${finding.key}\n${finding.text}\ninput: ${shown}\nagain: npm run fuzz -- ${name} --input ${path}\n`,
		);
	};

	let endsAt = Number.POSITIVE_INFINITY;
	const begin = () => {
		endsAt = Math.min(endsAt, performance.now() + timeMs);
	};

	let inputs = 0;
	let edges = 0;

	for (let round = 0; performance.now() < endsAt; round++) {
		const shared = new SharedArrayBuffer(headerBytes + inputBytesMax);
		const data: LoopData = {
			seed: seed * 1000 + round,
			waitMs,
			corpus: [...corpus, ...found],
			known: findings.map(({ key }) => key),
			plain: bundles.plain,
			shared,
		};
		const finding = await runLoop(
			bundles.loop,
			data,
			() => endsAt,
			(message) => {
				if (message.kind === "finding") report(message.finding);
				else if (message.kind === "new") found.push(Buffer.from(message.input));
				else if (message.kind === "ready") begin();
				else edges = Math.max(edges, message.edges);
			},
		);
		// A sample that crashes the thread would do so in every round.
		begin();
		inputs += new Uint32Array(shared)[0] ?? 0;
		const isKnown = finding?.key.startsWith(uncaught) && findings.some(({ key }) => key === finding.key);
		if (finding !== undefined && !isKnown) report(finding);
	}

	const kept = found.filter(({ length }) => length <= keptBytesMax);
	if (isKept) writeCorpus(name, [...corpus, ...kept].slice(-keptMax));
	const rate = Math.round((inputs * 1000) / timeMs);
	say(
		`${name}: ${inputs} inputs (${rate} a second), ${edges} branches, ${found.length} new inputs, ${findings.length} bugs`,
	);

	return findings.length;
}

/** Runs the loop until the time is up. Returns a finding if an input made the thread hang or use too much memory. */
async function runLoop(
	path: string,
	data: LoopData,
	endsAt: () => number,
	onMessage: (message: LoopMessage) => void,
): Promise<Finding | undefined> {
	const worker = new Worker(path, { workerData: data, resourceLimits: { maxOldGenerationSizeMb: heapMiB } });
	worker.on("message", onMessage);
	const header = new Uint32Array(data.shared, 0, 3);
	const lastInput = () => new Uint8Array(data.shared).slice(headerBytes, headerBytes + (header[1] ?? 0));
	let timer: NodeJS.Timeout | undefined;

	try {
		return await new Promise<Finding | undefined>((resolve, reject) => {
			worker.on("error", (error: Error & { code?: string }) => {
				if (error.code === "ERR_WORKER_OUT_OF_MEMORY")
					resolve({ key: "memory", text: `more than ${heapMiB} MiB`, input: lastInput() });
				else if ((header[2] ?? 0) === 0) reject(error);
				else resolve({ key: `${uncaught} ${error.message}`, text: error.stack ?? "", input: lastInput() });
			});

			let calls = 0;
			let changedAt = performance.now();

			timer = setInterval(() => {
				const now = performance.now();
				// Before the first input, the thread loads the parser, which is slow on a busy machine.
				if (header[2] !== calls || calls === 0) changedAt = now;
				calls = header[2] ?? 0;
				const waitedMs = now - changedAt;
				if (waitedMs > (now < endsAt() ? hangMs : hangAtEndMs)) {
					resolve({ key: "hang", text: `no result after ${Math.round(waitedMs)} ms`, input: lastInput() });
				} else if (now >= endsAt()) resolve(undefined);
			}, 100);
		});
	} finally {
		clearInterval(timer);
		await worker.terminate();
	}
}
