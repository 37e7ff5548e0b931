import { once } from "node:events";
import { expect, test, vi } from "vitest";
import { Activity } from "../lib/env/index.ts";
import { FakeClock } from "../lib/env/testing/index.ts";
import { silentLogger } from "../lib/log/index.ts";
import { SideJobs } from "./side-jobs.ts";

test("a job fails alone, is restarted, and is a problem until it has run for a while", async () => {
	const clock = new FakeClock();
	const log = { ...silentLogger, error: vi.fn() };
	const jobs = new SideJobs({ clock, activity: new Activity(clock), log });
	const stop = new AbortController();
	const attempts: AbortSignal[] = [];
	const job = (failures: number) => async (signal: AbortSignal) => {
		attempts.push(signal);
		// Simulations that ran earlier in this process have disabled stack traces.
		if (failures-- > 0) throw Object.assign(new Error("broken"), { stack: "at side-jobs.test.ts" });
		await once(signal, "abort");
	};
	const running = [jobs.run("request log", job(0), stop.signal), jobs.run("bans", job(2), stop.signal)];

	await clock.advanceAsync(5_000);
	expect(attempts.map(({ aborted }) => aborted)).toEqual([false, true, true, false]);
	expect(jobs.problems).toEqual([{ Code: "side-job-failed", Text: expect.stringMatching(/"bans".*broken/) }]);
	expect(log.error.mock.calls).toEqual([[expect.any(String), { stack: expect.stringContaining("side-jobs.test.ts") }]]);
	await clock.advanceAsync(10_000);
	expect(jobs.problems).toEqual([]);

	stop.abort();
	await Promise.all(running);
});
