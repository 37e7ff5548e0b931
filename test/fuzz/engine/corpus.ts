import { existsSync, readFileSync, writeFileSync } from "node:fs";

/**
 * Returns the path of the inputs that earlier runs found for a target. The file has one JSON string per line. Each
 * character stands for one byte, so that text stays readable.
 */
const corpusPath = (name: string) => `test/fuzz/corpus/${name}.jsonl`;

export function readCorpus(name: string): Buffer[] {
	if (!existsSync(corpusPath(name))) return [];
	const lines = readFileSync(corpusPath(name), "utf8").split("\n").filter(Boolean);
	return lines.map((line) => Buffer.from(JSON.parse(line) as string, "latin1"));
}

export function writeCorpus(name: string, inputs: readonly Buffer[]): void {
	writeFileSync(corpusPath(name), inputs.map((input) => `${formatCorpusLine(input)}\n`).join(""));
}

/** Returns an input as a line of the corpus, in ASCII. */
export function formatCorpusLine(input: Buffer): string {
	return JSON.stringify(input.toString("latin1")).replace(
		/[\x7f-\xff]/g,
		(byte) => `\\u00${byte.charCodeAt(0).toString(16)}`,
	);
}
