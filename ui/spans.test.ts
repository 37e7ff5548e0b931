import { expect, test } from "vitest";
import type { TimelineEntry } from "../lib/api/index.ts";
import { buildCells, buildSpans } from "./spans.ts";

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

test("a cell shows its worst state, however short it was", () => {
	const states = [undefined, "passing", "critical", "passing"] as const;
	const limits = [0, 10, 25, 26, 40];
	const spans = states.map((state, at) => ({ state, reason: "", fromMs: limits[at] ?? 0, toMs: limits[at + 1] ?? 0 }));
	expect(buildCells(spans, { fromMs: 0, toMs: 40 }, 4).map((span) => span?.state)).toEqual(states);
});
