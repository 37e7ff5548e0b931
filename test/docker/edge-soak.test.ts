import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type Finding, judgeGrowth, type Reading } from "../soak/event-growth.ts";
import { isExploring } from "../support/long.ts";
import { Events } from "./soak/events.ts";
import { install, printLogs } from "./soak/installation.ts";
import { allSeries, Meter, nodePrograms } from "./soak/meter.ts";

// Repeats each kind of event against disco-edge and the README's three lines, and checks that no program grows.
// `npm run explore` runs the events of a year.

/** A leak of this size for each site must be found. */
const siteLeakBytes = 9_500;

/** Some events happen together, which saves the time that each of them would wait. */
const plans = {
	replace: { rounds: isExploring ? 300 : 30, together: 10 },
	// With fewer sites, the allowance for noise would hide a leak of `siteLeakBytes`.
	addAndRemoveSite: isExploring ? { rounds: 30, together: 10 } : { rounds: 20, together: 12 },
	renew: { rounds: 10, together: isExploring ? 4 : 1 },
	changeSetting: { rounds: isExploring ? 100 : 10, together: 1 },
};
type Plan = typeof plans.replace;

const stops: (() => Promise<void> | void)[] = [];
let events: Events;
let meter: Meter;

beforeAll(async () => {
	const installation = await install((stop) => stops.unshift(stop));
	meter = new Meter(installation.dir);
	events = new Events(installation);
	stops.unshift(() => events.close());

	await events.prepare(plans.renew.rounds * plans.renew.together).catch(async (error: unknown) => {
		await printLogs();
		throw error;
	});
});
afterEach(({ task }) => (task.result?.state === "fail" ? printLogs() : undefined));
afterAll(async () => {
	for (const stop of stops) await stop();
});

/** Repeats an event, and judges the second half, because caches fill and code is compiled in the first. */
async function findGrowth(
	{ rounds, together }: Plan,
	event: (at: number) => Promise<unknown>,
): Promise<readonly Finding[]> {
	const readings: Reading[] = [];
	for (let round = 1; round <= rounds; round++) {
		await Promise.all(Array.from({ length: together }, (_, at) => event(at)));
		if (round >= rounds / 2 && round % (rounds / 10) === 0)
			readings.push({ events: round * together, values: await meter.read() });
	}

	const findings = allSeries.map((series) => judgeGrowth(series, readings));
	console.info(findings.map(({ text }) => text).join("\n"));
	return findings.filter(({ result }) => result !== "level");
}

test.each(Object.entries(plans))("no program grows: %s, %j", async (name, plan) => {
	expect(await findGrowth(plan, (at) => events[name as keyof typeof plans](at))).toEqual([]);
});

test("a small leak for each site is found in each program", async () => {
	const plan = plans.addAndRemoveSite;
	// Each request also collects garbage, which is slow, so one request leaks for all sites of a round.
	const leakBytes = siteLeakBytes * plan.together;
	const leak = (at: number) => Promise.all(at > 0 ? [] : nodePrograms.map((each) => meter.ask(each, { leakBytes })));
	const growing = (await findGrowth(plan, leak)).filter(({ result }) => result === "grows");

	const heaps = allSeries.filter((series) => series.endsWith("heap bytes"));
	expect(growing.map(({ series }) => series)).toEqual(expect.arrayContaining(heaps));
});

test("a leak of any kind in each program is found", async () => {
	const leak = () => Promise.all(nodePrograms.map((program) => meter.ask(program, { leakBytes: 400_000 })));
	const growing = (await findGrowth({ rounds: 10, together: 1 }, leak)).filter(({ result }) => result === "grows");

	const leaking = allSeries.filter((series) => !/^HAProxy|resident/.test(series));
	expect(growing.map(({ series }) => series)).toEqual(expect.arrayContaining(leaking));
});
