import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type Finding, judgeGrowth, type Reading } from "../soak/event-growth.ts";
import { isExploring } from "../support/long.ts";
import { Events } from "./soak/events.ts";
import { install, printLogs } from "./soak/installation.ts";
import { allSeries, Meter, nodePrograms } from "./soak/meter.ts";

// Repeats each kind of event against disco-edge and the README's three lines, and checks that no program grows.
// `npm run explore` runs the events of a year.

/** Some events happen together, which saves the time that each of them would wait. */
const plans = {
	replace: { rounds: isExploring ? 300 : 30, together: 10 },
	addAndRemoveSite: isExploring ? { rounds: 30, together: 10 } : { rounds: 10, together: 2 },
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

test("a leak in each program is found", async () => {
	const leak = () => Promise.all(nodePrograms.map((program) => meter.ask(program, { leakBytes: 400_000 })));
	const growing = (await findGrowth({ rounds: 10, together: 1 }, leak)).filter(({ result }) => result === "grows");

	const leaking = allSeries.filter((series) => !/^HAProxy|resident/.test(series));
	expect(growing.map(({ series }) => series)).toEqual(expect.arrayContaining(leaking));
});
