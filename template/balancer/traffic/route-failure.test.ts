import { expect, it } from "vitest";
import type { TrafficCounts } from "../../../lib/api/index.ts";
import { noCounts } from "../../../lib/traffic/index.ts";
import { RouteFailure } from "./route-failure.ts";

/** Returns a function that repeats a reading every three seconds, and returns the route's failure afterwards. */
function route() {
	const failure = new RouteFailure();
	let nowMs = 0;

	return (seconds: number, counts: Partial<TrafficCounts>, failedClients: readonly string[] = []) => {
		for (const endMs = nowMs + 1_000 * seconds; nowMs < endMs; nowMs += 3_000) {
			for (const client of failedClients) failure.requestFailed(client, false, nowMs);
			failure.update({ ...noCounts, ...counts }, 3_000, nowMs);
		}
		return failure.text;
	};
}

const ofTen = (ServerErrors: number) => ({ Requests: 10, Responses: 10, ServerErrors });

it("reports a route that keeps failing, until it works or has been quiet", () => {
	const run = route();

	expect(run(18, ofTen(10))).toBeUndefined();
	expect(run(3, ofTen(10))).toBe("most requests fail: 70 of 70 within 21 s");
	expect(run(3, ofTen(0))).toBeUndefined();

	run(30, ofTen(10));
	expect(run(60, {})).toBeDefined();
	expect(run(66, {})).toBeUndefined();
});

it("reports a route that does not respond, but not long polls", () => {
	expect(route()(21, { Requests: 10 })).toContain("no response");
	expect(route()(30, { Requests: 10, SlowestMs: 30_000 })).toBeUndefined();
});

it("ignores a scanner, but not the same failures of several visitors", () => {
	expect(route()(60, ofTen(7), ["scanner"])).toBeUndefined();
	expect(route()(60, ofTen(7), ["ada", "bob"])).toBeDefined();

	const run = route();
	expect([run(9, ofTen(10)), run(30, {}), run(6, ofTen(10))]).toEqual([undefined, undefined, undefined]);
});
