import { readdirSync } from "node:fs";
import { expect, it } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { formatCorpusLine, readCorpus } from "./engine/corpus.ts";
import { createMutator } from "./engine/mutate.ts";
import type { Target } from "./target.ts";

const names = readdirSync("test/fuzz/targets").map((file) => file.replace(/\.ts$/, ""));
const seed = Number(process.env["PROPERTY_SEED"] ?? 1);
const inputs = process.env["DISCO_EXPLORE"] === undefined ? 60 : 20_000;

// `npm run fuzz` tries many more inputs, and finds those that reach new code.
it.each(names)("%s: real and changed inputs are parsed or refused", { timeout: 600_000 }, async (name) => {
	const { target } = (await import(`./targets/${name}.ts`)) as { readonly target: Target };
	const run = async (input: Buffer) => {
		try {
			await target.run(input, () => undefined);
		} catch (error) {
			throw new Error(`the input was ${formatCorpusLine(input)}`, { cause: error });
		}
	};

	const known = readCorpus(name);
	for (const sample of target.samples()) known.push(Buffer.from(sample as Uint8Array));
	expect(known.length).toBeGreaterThan(0);

	const random = fakeRandom(seed);
	const mutator = createMutator({ random, corpus: known, words: [], bytesMax: Math.min(target.bytesMax, 8192) });
	for (const input of readCorpus(name)) await run(input);

	for (let at = 0; at < inputs; at++) {
		await run(mutator.mutate(known[Math.floor(random.next() * known.length)] as Buffer));
	}
});
