import { it } from "vitest";

/** Whether the tests run in their long form, as `npm run test:long` runs them. */
export const isLong = process.env["DISCO_LONG"] !== undefined;

/** Returns the cases in the long form, and none in the short one. */
export const onlyLong = <const Case>(...cases: readonly Case[]): readonly Case[] => (isLong ? cases : []);

/** Declares a test that only the long form has. A shorter test of the same feature must remain. */
export function longIt(name: string, test: () => Promise<void>, timeoutMs?: number): void {
	if (isLong) it(name, test, timeoutMs);
}
