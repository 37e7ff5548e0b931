import fc from "fast-check";
import { expect, it } from "vitest";
import type { TrafficCounts } from "../api/index.ts";
import { countsSince, noCounts } from "./counts.ts";
import { hasSymptoms, judge, judgeAgainst } from "./judge.ts";

function served(count: number, more: Partial<TrafficCounts> = {}): TrafficCounts {
	return { ...noCounts, Requests: count, Responses: count, ResponseMs: 20 * count, SlowestMs: 30, ...more };
}

const amount = fc.oneof(fc.constant(0), fc.nat(20), fc.nat(1e6));
const anyCounts = fc
	.tuple(amount, amount, amount, amount, fc.nat(5_000))
	.map(([good, ServerErrors, Broken, Waiting, meanMs]) => {
		const Responses = good + ServerErrors;
		const times = { ResponseMs: meanMs * Responses, SlowestMs: meanMs };
		return served(Responses + Broken + Waiting, { Responses, ServerErrors, Broken, Waiting, Open: Waiting, ...times });
	});
const anyRoute = fc.array(anyCounts, { minLength: 1, maxLength: 8 });
const states = (route: readonly (TrafficCounts | undefined)[]) => judge(route).map(({ state }) => state);

it.each([
	["errors", served(20, { ServerErrors: 20 })],
	["errors", served(20, { Responses: 0, Broken: 20 })],
	["unanswered", served(20, { Responses: 0, Waiting: 20, Open: 20 })],
	["slow", served(20, { ResponseMs: 20_000, SlowestMs: 1_050 })],
])("finds an instance that is bad because of: %s", (reason, own) => {
	expect(judge([served(20), own, served(20)])).toMatchObject([
		{ state: "good" },
		{ state: "bad", reason },
		{ state: "good" },
	]);
});

it("describes a new version next to the previous one", () => {
	const judgement = judgeAgainst(served(5, { ServerErrors: 5 }), served(11));
	expect(judgement).toMatchObject({ text: "failed 5 of 5 requests", siblingsText: "0 of 11" });
});

it("finds several bad instances among many", () => {
	const [good, bad] = [served(30), served(30, { ServerErrors: 30 })];
	expect(states([bad, good, good, bad, good])).toEqual(["bad", "good", "good", "bad", "good"]);
	expect(states([bad, good, good, bad])).toEqual(["bad", "good", "good", "bad"]);
});

it("does not mistake long polls for slow or hanging requests", () => {
	expect(states([served(20, { ResponseMs: 60_000, SlowestMs: 30_000 }), served(20)])).toEqual(["good", "good"]);
	expect(states([served(20, { Responses: 0, Waiting: 20 }), served(20, { Waiting: 300 })])).not.toContain("bad");
});

it("returns unknown for little traffic, and for missing or invalid counts", () => {
	const route = [served(4, { ServerErrors: 4 }), undefined, served(Number.NaN), served(-9), served(50)];
	expect(states(route)).toEqual(["unknown", "unknown", "unknown", "unknown", "good"]);
});

it("begins a period at a restart of the counters", () => {
	expect(countsSince(served(5), served(8))).toEqual(served(3));
	expect(countsSince(served(9), served(2))).toEqual(served(2));
});

it("never calls one of equal instances bad, whatever their weights", () => {
	const scaled = (counts: TrafficCounts, weight: number) => {
		const entries = Object.entries(counts).map(([name, value]) => [name, value * weight]);
		return { ...Object.fromEntries(entries), SlowestMs: counts.SlowestMs };
	};
	fc.assert(
		fc.property(anyCounts, fc.array(fc.nat(9), { maxLength: 8 }), (counts, weights) => {
			expect(states(weights.map((weight) => scaled(counts, weight)))).not.toContain("bad");
		}),
	);
});

it("never calls a flawless instance bad", () => {
	fc.assert(fc.property(anyRoute, amount, (route, count) => states([served(count), ...route])[0] !== "bad"));
});

it("calls only instances with symptoms bad", () => {
	fc.assert(
		fc.property(
			anyCounts,
			amount,
			(own, count) => hasSymptoms(own) || judgeAgainst(own, served(count)).state !== "bad",
		),
	);
});

it("prefers no sibling that returns 404, and holds no 404 against an instance", () => {
	const notFound = served(100, { ClientErrors: 100 });
	const slow = served(100, { ResponseMs: 100_000, SlowestMs: 1_000 });

	for (const better of [slow, served(100, { ServerErrors: 30 }), served(100, { Responses: 10, Waiting: 90 })]) {
		expect(states([better, served(100)])).toEqual(["bad", "good"]);
		expect(states([better, notFound])).not.toContain("bad");
	}
	expect(states([notFound, served(100)])).toEqual(["good", "good"]);
});

it("ignores open streams and idle siblings", () => {
	fc.assert(
		fc.property(anyRoute, (route) => {
			const noisy = route.map((each, at) => ({
				...each,
				Open: each.Open + 1_000 * at,
			}));
			expect(judge([noCounts, ...noisy]).slice(1)).toEqual(judge(route));
		}),
	);
});
