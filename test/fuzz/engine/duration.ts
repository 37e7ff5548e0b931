import type { NextPass, Target } from "../target.ts";

/** The longest that the agent may spend on one pass over an input, in milliseconds. */
export const waitMax = 250;

/** Returns the time limit for one pass over an input. A superlinear parser exceeds it on large inputs. */
export function allowedMs({ linear }: Target, input: Uint8Array, waitMs: number): number {
	return waitMs + ((linear?.msPerKiB ?? 0) * input.length) / 1024;
}

/**
 * Returns the duration of the longest pass of `run`, in milliseconds. A pass ends when `run` calls its argument or
 * returns. Time during which other programs had the CPU is not counted.
 */
export async function longestPassMs(run: (nextPass: NextPass) => unknown): Promise<number> {
	let longestMs = 0;
	let cpu = process.cpuUsage();
	let startMs = performance.now();
	const nextPass: NextPass = (ended) => {
		const { user, system } = process.cpuUsage(cpu);
		if (ended === undefined)
			longestMs = Math.max(longestMs, Math.min(performance.now() - startMs, (user + system) / 1000));
		cpu = process.cpuUsage();
		startMs = performance.now();
	};
	await run(nextPass);
	nextPass();
	return longestMs;
}
