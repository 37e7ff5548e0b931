// Keeps the times of the slow test files, which show where to save time and how to order a lane.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { FileResult } from "./results.ts";

const timesFile = "test/times.tsv";
const secondsMin = 5;

/** Replaces the stored times of these files, and drops files that no longer exist. The slowest comes first. */
export function storeTimes(results: readonly FileResult[]): void {
	const times = new Map<string, number>();
	for (const [, seconds, file = ""] of readFileSync(timesFile, "utf8").matchAll(/^(\d+)\t(.+)$/gm))
		if (existsSync(file.replace(/ \(.*/, ""))) times.set(file, Number(seconds));
	for (const { file, seconds } of results) times.set(file, Math.round(seconds));

	const lines = [...times]
		.filter(([, seconds]) => seconds >= secondsMin)
		.toSorted(([, one], [, other]) => other - one)
		.map(([file, seconds]) => `${seconds}\t${file}\n`);
	writeFileSync(timesFile, `seconds\tfile\n${lines.join("")}`);
}
