import { expect, test } from "vitest";
import type { Container } from "./container.ts";
import { LogProgress } from "./log-progress.ts";

const toTime = (ms: number) => new Date(ms).toISOString();

test.each([
	{ log: "is empty", checkMs: 50, linesMs: [], shows: false },
	{ log: "has a line for each check", checkMs: 50, linesMs: [9_990, 19_990, 29_990], shows: false },
	{ log: "has only the last check's lines", checkMs: 50, linesMs: [29_980, 29_990], shows: false },
	{ log: "has a step between the checks", checkMs: 50, linesMs: [9_990, 15_000, 19_990, 29_990], shows: true },
	{ log: "meets one check by chance", checkMs: 50, linesMs: [9_990], shows: true },
	{ log: "has steps while the checks hang", checkMs: 5_000, linesMs: [8_000, 18_000, 28_000], shows: true },
])("a log that $log shows progress: $shows", ({ checkMs, linesMs, shows }) => {
	const Log = [10_000, 20_000, 30_000].map((endMs) => ({ Start: toTime(endMs - checkMs), End: toTime(endMs) }));
	const progress = new LogProgress();
	progress.addChecks({ State: { Health: { Log } } } as unknown as Container);

	expect(progress.isShownBy(linesMs.map((atMs) => ({ atMs, text: `line at ${atMs}` })))).toBe(shows);
});
