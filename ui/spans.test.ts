import { expect, test } from "vitest";
import type { TimelineEntry } from "../protocol/api/index.ts";
import { leaderlessNote } from "../protocol/api/timeline.ts";
import { buildCells, buildSpans, findLeaderlessSpans, overlay } from "./spans.ts";

const minute = 60_000;
const time = (at: number) => new Date(at * minute).toISOString();
const change = (at: number, before: string | undefined, after: string | undefined, id = "http"): TimelineEntry => ({
	ID: `${at}.0`,
	Time: time(at),
	Kind: "check",
	Node: "n",
	CheckID: id,
	Output: `${after} at ${at}`,
	...(before === undefined ? {} : { Before: before }),
	...(after === undefined ? {} : { After: after }),
});
const http = { CheckID: "http", Status: "critical", Output: "HTTP 503\nmore" };
const range = { fromMs: 0, toMs: 60 * minute };

/** Returns the spans as `state from-to reason`, in minutes. */
const brief = (...asked: Parameters<typeof buildSpans>) =>
	buildSpans(...asked).map(({ state, fromMs, toMs, reason }) =>
		`${state} ${fromMs / minute}-${toMs / minute} ${reason}`.trim(),
	);

test("a bar shows the state of a check before and after each change", () => {
	expect(brief([http], [], range)).toEqual(["critical 0-60 HTTP 503"]);
	const changes = [change(40, "passing", "critical"), change(20, "warning", "passing")];
	expect(brief([http], changes, range)).toEqual(["warning 0-20", "passing 20-40", "critical 40-60 HTTP 503"]);
});

test("a bar has the worst state, but a maintenance hides it", () => {
	const changes = [
		change(50, "critical", undefined, "_service_maintenance:web"),
		change(40, "passing", "critical"),
		change(30, undefined, "critical", "_service_maintenance:web"),
	];
	const serf = { CheckID: "serfHealth", Status: "passing" };
	expect(brief([http, serf], changes, range)).toEqual([
		"passing 0-30",
		"maintenance 30-50 critical at 30",
		"critical 50-60 HTTP 503",
	]);
});

test("a bar begins when the instance was registered, and shows flapping as a warning", () => {
	const flapping = { ...change(50, "passing", "critical"), Changes: 30, FirstTime: time(30) };
	const registered: TimelineEntry = { ID: "1.0", Time: time(10), Kind: "service", Node: "n", After: "" };
	expect(brief([http], [flapping, registered], range)).toEqual([
		"undefined 0-10",
		"passing 10-30",
		"warning 30-50 changed 30 times",
		"critical 50-60 HTTP 503",
	]);
});

const registration = (at: number, fields: Partial<TimelineEntry>): TimelineEntry => ({
	...{ ID: `${at}.0`, Time: time(at), Kind: "service", Node: "n" },
	...fields,
});
const healthy = { CheckID: "http", Status: "passing" };

test("a bar keeps the time before a restart, and shows the gap", () => {
	const maintenance = "_service_maintenance:web";
	const changes = [
		{ ...change(45, "critical", "passing"), Starting: "before" as const },
		registration(40, { After: ":80" }),
		registration(30, { Before: ":80", Checks: { http: "passing", [maintenance]: "critical" } }),
		change(25, undefined, "critical", maintenance),
		change(20, "critical", "passing"),
		change(10, "passing", "critical"),
	];
	expect(brief([healthy], changes, range)).toEqual([
		"passing 0-10",
		"critical 10-20 critical at 10",
		"passing 20-25",
		"maintenance 25-30 critical at 25",
		"absent 30-40",
		"starting 40-45",
		"passing 45-60",
	]);
});

test("a bar shows a loss until the instance returns", () => {
	const lost = [
		registration(30, { Before: ":80", Checks: { serfHealth: "critical", http: "passing" } }),
		change(29, "passing", "critical", "serfHealth"),
	];
	const before = ["passing 0-29", "critical 29-30 critical at 29"];
	expect(brief([], lost, range)).toEqual([...before, "critical 30-60 lost with n"]);
	expect(brief([healthy], [registration(50, { After: ":80" }), ...lost], range)).toEqual([
		...before,
		"critical 30-50 lost with n",
		"passing 50-60",
	]);
});

test("a bar does not guess the state before a removal that an older server has recorded", () => {
	const changes = [registration(40, { After: ":80" }), registration(30, { Before: ":80" })];
	expect(brief([healthy], changes, range)).toEqual(["undefined 0-30", "absent 30-40", "passing 40-60"]);
});

test("a cell shows its worst state, however short it was", () => {
	const states = [undefined, "passing", "critical", "passing"] as const;
	const limits = [0, 10, 25, 26, 40];
	const spans = states.map((state, at) => ({ state, reason: "", fromMs: limits[at] ?? 0, toMs: limits[at + 1] ?? 0 }));
	expect(buildCells(spans, { fromMs: 0, toMs: 40 }, 4).map((span) => span?.state)).toEqual(states);
});

test("a time without a leader is unknown, even in a bar that is healthy otherwise", () => {
	const range = { fromMs: 0, toMs: 60 * minute };
	const leaders: readonly TimelineEntry[] = [
		{ ID: "2.0", Time: time(21), Kind: "leader", Note: leaderlessNote(20 * minute) },
		{ ID: "1.0", Time: time(5), Kind: "leader" },
	];
	const healthy = buildSpans([{ CheckID: "http", Status: "passing" }], [], range);

	const spans = findLeaderlessSpans(leaders).reduce(overlay, healthy);
	expect(spans.map(({ fromMs, state }) => `${fromMs / minute} ${state}`)).toEqual([
		"0 passing",
		"20 unknown",
		"21 passing",
	]);
	expect(buildCells(spans, range, 2).map((span) => span?.state)).toEqual(["unknown", "passing"]);
});
