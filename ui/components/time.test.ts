import { effect } from "@preact/signals";
import { expect, onTestFinished, test, vi } from "vitest";
import { withDrainTime, withPlannedDrainTime } from "./time.tsx";

test("the text of a drain changes at its end", () => {
	vi.useFakeTimers();
	onTestFinished(() => void vi.useRealTimers());
	const reason = `draining until ${new Date(Date.now() + 10_000).toISOString()}`;

	const shown: string[] = [];
	onTestFinished(effect(() => void shown.push(withDrainTime(reason))));
	vi.advanceTimersByTime(10_000);
	expect(shown).toEqual([expect.stringMatching(/^Draining until/), expect.stringMatching(/^Drained at/)]);
});

test("the history does not claim that a drain has lasted until its deadline", () => {
	const reason = "draining until 2020-05-03T12:00:00.000Z, on request";
	expect(withDrainTime(withPlannedDrainTime(reason))).toMatch(/^Drain planned until .*2020.*, on request$/);
});
