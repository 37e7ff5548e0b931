import { expect, it } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger as logger } from "../../lib/log/index.ts";
import { createMetrics } from "../../lib/metrics/index.ts";
import { agentMetrics } from "../metrics/index.ts";
import { countProblems } from "./count-problems.ts";

it.each([
	[[0, 0, 2_000], false],
	[[2_000, 2_000, 2_000], true],
])("after computations of %j ms, the status pauses long: %s", async (durations, isLong) => {
	const clock = new FakeClock();
	const starts: number[] = [];
	const computeStatus = async () => {
		const durationMs = durations[starts.push(clock.monotonicMs()) - 1] ?? 0;
		await new Promise<void>((resolve) => void clock.after(durationMs, resolve));
		return undefined;
	};

	const metrics = createMetrics(clock, agentMetrics);
	const stop = countProblems({
		computeStatus,
		hasWork: () => true,
		metrics,
		clock,
		activity: new Activity(clock),
		logger,
	});
	while (starts.length < 4) await clock.advanceAsync(1_000);
	stop();

	const [, , third = 0, fourth = 0] = starts;
	expect(fourth - third > 20_000).toBe(isLong);
});
