import { expect } from "vitest";
import { outcome } from "./programs.ts";

/** A program whose last line is `N passed, N failed`, such as a replay of recorded behaviour. */
export interface Checker {
	readonly command: readonly string[];
	readonly env?: Readonly<Record<string, string | undefined>>;
}

/** The timeout for a test that calls `expectChecks`. */
export const checksTimeoutMs = 600_000;

/**
 * Runs checkers concurrently. Each must exit with code 0 and report no failures, and their totals must match the
 * expected numbers exactly.
 */
export async function expectChecks(
	expected: { readonly passed: number; readonly skipped?: number },
	...checkers: readonly Checker[]
): Promise<void> {
	const outcomes = await Promise.all(
		checkers.map(({ command: [program = "", ...args], env = {} }) =>
			outcome(program, args, { env, timeoutMs: checksTimeoutMs - 10_000 }),
		),
	);
	const sums = { passed: 0, failed: 0, skipped: 0 };
	const output = outcomes.map(({ stdout, stderr }) => `${stdout}${stderr}`.slice(-10_000)).join("\n");

	for (const { stdout, exitCode } of outcomes) {
		const counts = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\n$(?!\n|.)/m.exec(stdout);
		expect({ exitCode, hasCounts: counts !== null }, output).toEqual({ exitCode: 0, hasCounts: true });
		sums.passed += Number(counts?.[1]);
		sums.failed += Number(counts?.[2]);
		sums.skipped += Number(counts?.[3] ?? 0);
	}

	expect(sums, output).toEqual({ failed: 0, skipped: 0, ...expected });
}
