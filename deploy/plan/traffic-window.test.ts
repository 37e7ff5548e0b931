import { expect, it } from "vitest";
import type { TrafficCounts } from "../../protocol/api/index.ts";
import { noCounts } from "../../protocol/traffic/index.ts";
import { findProbeObstacle } from "./probes.ts";
import { TrafficWindow } from "./traffic-window.ts";

/** `left` clients have given up after `patience` seconds. */
type Counts = TrafficCounts & { left?: number; patience?: number; expectedSuccesses?: number };

const responses = (total: number, more: Partial<Counts> = {}): Counts => ({
	...noCounts,
	...{ Requests: total, Responses: total, ResponseMs: 10 * total, SlowestMs: 10 },
	...more,
});
const usual = responses(200);
const reports = responses(40, { ResponseMs: 40 * 20_000, SlowestMs: 20_000, Waiting: 40 });

/** Watches for ten seconds, or longer while the result is undecided. */
function watch(before: TrafficCounts, countsAt: (second: number) => Counts, toleratesBurst = false): string {
	const window = new TrafficWindow(before, toleratesBurst, 0);

	for (let second = 1; second <= 10 || window.isUndecided(10_000, 1_000 * second); second++) {
		const { left = 0, patience = 6, expectedSuccesses = 20 * second, ...counts } = countsAt(second);
		const Open = counts.Requests - counts.Responses - left;
		const departures = [...Array(patience).fill(0), left];

		const failure = window.update({ counts: { ...counts, Open }, departures, expectedSuccesses }, 1_000 * second);
		if (failure !== undefined) return failure;
	}
	return window.conclude() ?? "passes";
}

it.each<[string, TrafficCounts, (second: number) => TrafficCounts, RegExp]>([
	["a busy site", usual, (at) => responses(100 * at), /passes/],
	["one page of ten fails", usual, (at) => responses(100 * at, { ServerErrors: 10 * at }), /5xx/],
	[
		"errors as before",
		responses(200, { ServerErrors: 20 }),
		(at) => responses(100 * at, { ServerErrors: 11 * at }),
		/passes/,
	],
	[
		"a quiet site fails",
		responses(3),
		(at) => responses(Math.floor(at / 10), { ServerErrors: Math.floor(at / 10) }),
		/5xx/,
	],
	[
		"one page of three fails on a quiet site",
		responses(8),
		(at) => responses(at, { ServerErrors: Math.floor(at / 3) }),
		/5xx/,
	],
	["one error on a quiet site", responses(3), () => responses(1, { ServerErrors: 1 }), /passes/],
	["most requests are refused", usual, (at) => responses(20 * at, { ClientErrors: 15 * at }), /4xx/],
	[
		"refusals as before",
		responses(200, { ClientErrors: 150 }),
		(at) => responses(20 * at, { ClientErrors: 15 * at }),
		/passes/,
	],
	["one page asks for old files", usual, () => responses(30, { ClientErrors: 29 }), /passes/],
	["requests hang", usual, (at) => responses(0, { Requests: 2 * at }), /unanswered/],
	[
		"reports take as long as before",
		reports,
		(at) => responses(2 * Math.max(0, at - 20), { Requests: 2 * at }),
		/passes/,
	],
	["reports never come", reports, (at) => responses(0, { Requests: 2 * at }), /unanswered/],
	[
		"a third of the requests hang",
		usual,
		(at) => responses(7 * at, { Requests: 10 * at, Waiting: 3 * at }),
		/unanswered/,
	],
	[
		"visitors give up on a third",
		usual,
		(at) => responses(7 * at, { Requests: 10 * at, left: 3 * Math.max(0, at - 6) }),
		/unanswered/,
	],
	[
		"visitors cancel a third",
		usual,
		(at) => responses(7 * at, { Requests: 10 * at, left: 3 * Math.max(0, at - 4), patience: 4 }),
		/passes/,
	],
	["a scanner joins the visitors", usual, (at) => responses(80 * at, { ClientErrors: 60 * at }), /passes/],
	["a refused page loads no files", usual, (at) => responses(2 * at, { ClientErrors: 2 * at }), /4xx/],
	["a scanner is alone", usual, (at) => responses(60 * at, { ClientErrors: 60 * at, expectedSuccesses: 0 }), /passes/],
	[
		"visitors had given up while they were held",
		usual,
		(at) => responses(10 * at, { Requests: 10 * at + 300, left: 300 }),
		/passes/,
	],
	[
		"held requests are worked off slowly",
		usual,
		(at) => responses(30 * at, { Requests: 1_000, Waiting: 1_000 - 30 * at, ResponseMs: 30 * at * 500 * at }),
		/passes/,
	],
	["long polls connect again", responses(50, { Waiting: 30 }), () => responses(0, { Requests: 30 }), /passes/],
])("%s", (_, before, countsAt, result) => {
	expect(watch(before, countsAt)).toMatch(result);
});

it("lets an unchanged container fail its stale connections once, but not every request", () => {
	expect(watch(usual, (at) => responses(20 * at, { ServerErrors: 15 }), true)).toBe("passes");
	expect(watch(usual, (at) => responses(20 * at, { ServerErrors: 15 * at }), true)).toMatch(/5xx/);
});

it.each([
	[200, 302, undefined],
	[200, 404, "worse"],
	[200, 500, "worse"],
	[200, 503, "starting"],
	[200, undefined, "silent"],
	[404, 401, undefined],
	[404, 400, "worse"],
	[404, 500, "worse"],
	[500, 500, undefined],
	[500, 200, undefined],
])("a probe that had %s and has %s is %s", (before, now, kind) => {
	const probe = (Status: number | undefined) => {
		const State = Status === undefined || Status >= 500 ? "fails" : Status >= 400 ? "responds" : "works";
		return { State, Text: "", ...(Status && { Status }) } as const;
	};
	expect(findProbeObstacle({ Probe: probe(now) }, probe(before))?.kind).toBe(kind);
});
