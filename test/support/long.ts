import { it, type TestFunction } from "vitest";
import { releaseOnlyMark } from "./release-only.ts";

/** Whether tests run many rounds and seeds, as in `npm run explore`. */
export const isExploring = process.env["DISCO_EXPLORE"] !== undefined;

/** Whether tests run in their long form, with all versions and slow cases, as in `npm run test:release`. */
export const isLong = process.env["DISCO_LONG"] !== undefined;

/** Returns the cases in the long form, and none in the short one. */
export const onlyLong = <const Case>(...cases: readonly Case[]): readonly Case[] => (isLong ? cases : []);

/**
 * Declares a test that runs only in the release suite, and is reported as skipped elsewhere. A shorter test of the same
 * feature must remain.
 */
export function longIt(name: string, test: TestFunction, timeoutMs?: number): void {
	if (isLong) it(name, test, timeoutMs);
	else it.skip(`${name}${releaseOnlyMark}`, test);
}
