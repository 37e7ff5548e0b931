import { expect, test } from "vitest";
import type { TimelineEntry } from "../protocol/api/index.ts";
import { type Incident, type IncidentEvent, incidentNote } from "../protocol/routes/incidents.ts";
import { findEjectionPeriods, withEjection } from "./ejections.ts";

const at = (seconds: number) => new Date(seconds * 1_000).toISOString();
const began = { State: "degraded", Since: at(10), Text: "", Service: "api", Ejected: ["a"] } as const;
const endedAt = (seconds: number) => ({ End: { Kind: "ended", Time: at(seconds) } as const });
const entry = (seconds: number, fields: Partial<IncidentEvent> = {}): TimelineEntry => ({
	...{ ID: `${seconds}.0`, Time: at(seconds), Kind: "key", Key: "k" },
	Note: incidentNote({ ...began, ...fields }),
});
const both = { ChangedAt: at(20), Ejected: ["a", "b"] };

test.each<[string, TimelineEntry[], Partial<Incident> | undefined, string[]]>([
	["has ended", [entry(12), entry(40, endedAt(30))], undefined, ["a 10-30"]],
	["began before the oldest entry", [entry(40, endedAt(30))], undefined, ["a 10-30"]],
	["lasts, and has no entry in the range", [], {}, ["a 10-Infinity"]],
	["has ended, but has no entry for that yet", [entry(12)], { EndedAt: at(30) }, ["a 10-30"]],
	[
		"spreads",
		[entry(12), entry(25, both), entry(40, { ...both, ...endedAt(30) })],
		undefined,
		["a 10-20", "a,b 20-30"],
	],
	["becomes an outage", [entry(12), entry(25, { State: "down", Since: at(20), Ejected: [] })], undefined, ["a 10-20"]],
	[
		"returns",
		[entry(12), entry(40, endedAt(30)), entry(50, { HasBreaks: true })],
		{ HasBreaks: true },
		["a 10-30", "a 50-Infinity on and off"],
	],
])("finds an ejection that %s", (_, entries, open, expected) => {
	const incidents = new Map(open && [["k", { ...began, Cause: undefined, Reporters: [], ...open }]]);
	const periods = findEjectionPeriods(entries.toReversed(), incidents).map(({ names, fromMs, toMs, reason }) =>
		`${names.join()} ${fromMs / 1_000}-${toMs / 1_000} ${reason}`.trim(),
	);
	expect(periods).toEqual(expected);
});

test("an ejection hides neither a failure nor a maintenance", () => {
	const states = ["passing", "critical", "maintenance", "warning"] as const;
	const spans = states.map((state, index) => ({ state, reason: "", fromMs: 10 * index, toMs: 10 * index + 10 }));

	const drawn = withEjection(spans, { service: "api", names: ["a"], fromMs: 5, toMs: 35, reason: "" });
	expect(drawn.map(({ state, fromMs }) => `${state} ${fromMs}`)).toEqual([
		...["passing 0", "ejected 5", "critical 10"],
		...["maintenance 20", "ejected 30", "warning 35"],
	]);
});
