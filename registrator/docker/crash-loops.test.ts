import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import type { MergedRoute, Tool } from "../../protocol/api/index.ts";
import { withCrashLoops } from "../../protocol/routes/index.ts";
import { parseContainer } from "./container.ts";
import { CrashLoops } from "./crash-loops.ts";

/** Returns the detector after a container has run four times for `runMs`. */
async function afterRuns(runMs: number, exitCode: number) {
	const clock = new FakeClock();
	const loops = new CrashLoops(clock);
	const start = (RestartCount: number) => {
		const State = { Running: true, StartedAt: new Date(clock.nowMs()).toISOString() };
		loops.recordInspection(parseContainer({ Id: "c", Name: "/web-2", RestartCount, State }), [
			{ Service: "web", ID: "web-2" },
		]);
	};

	for (let restarts = 0; restarts < 4; restarts++) {
		start(restarts);
		await clock.advanceAsync(runMs);
		loops.recordDeath("c", exitCode, clock.nowMs());
	}
	const countAfter = (waitMs: number) => clock.advanceAsync(waitMs).then(() => loops.problems().length);
	return { loops, start, countAfter };
}

it("a container that keeps crashing is a problem, and counts in its routes", async () => {
	const { loops } = await afterRuns(100, 137);
	const route = {
		Service: "web",
		State: "ok",
		Ready: 1,
		Total: 1,
		Problems: [],
		Instances: [],
	} as unknown as MergedRoute;

	expect(withCrashLoops([route], [{ Node: "m1", Problems: loops.problems() } as Tool])).toMatchObject([
		{
			State: "degraded",
			Ready: 1,
			Total: 2,
			Problems: ["container web-2 keeps crashing with exit code 137 (3 restarts)"],
		},
	]);
});

it("the problem lasts between crashes, and ends when the container keeps running", async () => {
	const { start, countAfter } = await afterRuns(20_000, 1);
	start(4);
	expect([await countAfter(25_000), await countAfter(20_000)]).toEqual([1, 0]);
});

it("the problem ends when Docker no longer restarts the container", async () => {
	const { countAfter } = await afterRuns(100, 1);
	expect([await countAfter(61_000), await countAfter(10_000)]).toEqual([1, 0]);
});

it.each([
	[3_600_000, 1],
	[60_000, 0],
])("runs of %i ms with the exit code %i are no loop", async (runMs, exitCode) => {
	expect((await afterRuns(runMs, exitCode)).loops.problems()).toEqual([]);
});
