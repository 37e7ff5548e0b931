import { readFileSync } from "node:fs";
import type { Target } from "../target.ts";
import { bundleTarget } from "./bundle.ts";
import { allowedMs, longestPassMs, waitMax } from "./duration.ts";

/**
 * Parses the input in a file, and prints the time taken and any error. Returns whether the parser behaved correctly.
 */
export async function repeat(name: string, path: string, say: (line: string) => void): Promise<boolean> {
	const { plain } = await bundleTarget(name);
	const { target } = (await import(plain)) as { readonly target: Target };
	const input = readFileSync(path);
	let least = Number.POSITIVE_INFINITY;

	try {
		for (let attempt = 0; attempt < 5; attempt++) {
			least = Math.min(least, await longestPassMs((nextPass) => target.run(input, nextPass)));
		}
	} catch (error) {
		say(`${name}: ${(error as Error).stack}`);
		return false;
	}

	say(`${name}: ${least.toFixed(1)} ms for ${input.length} bytes`);
	return least <= allowedMs(target, input, waitMax);
}
