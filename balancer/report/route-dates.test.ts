import { expect, it } from "vitest";
import type { RouteReport } from "../../protocol/api/index.ts";
import { noTraffic } from "../traffic/tally.ts";
import { RouteDates } from "./route-dates.ts";

const time = (ms: number) => new Date(ms).toISOString();

function report(State: RouteReport["State"], traffic: Partial<RouteReport["Traffic"]> = {}): RouteReport {
	const rest = { Address: "a.test", Service: "a", Ready: 1, Total: 1, Problems: [], Options: [], Instances: [] };
	return { ...rest, State, Traffic: { ...noTraffic, ...traffic } };
}

it("dates a state from its first report", () => {
	const dates = new RouteDates();
	const states = ["ok", "degraded", "down", "down", "ok"] as const;

	const since = states.map((state, ms) => dates.update([report(state)], ms)[0]?.Since);
	expect(since).toEqual([undefined, time(1), time(2), time(2), undefined]);
});

it("does not count failed or open requests as served", () => {
	const dates = new RouteDates();
	const readings = [{}, { Requests: 3 }, { Requests: 6, Errors: 3 }, { Requests: 9, Errors: 3, Open: 3 }];

	const served = readings.map((traffic, ms) => dates.update([report("ok", traffic)], ms)[0]?.ServedAt);
	expect(served).toEqual([undefined, time(1), time(1), time(1)]);
});

it.each([
	[1, false],
	[10, true],
])("%d responses with 4xx show that a route serves: %s", (Requests, serves) => {
	const traffic = { Requests, ClientErrors: Requests, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
	expect(new RouteDates().update([report("ok", traffic)], 0)[0]?.ServedAt !== undefined).toBe(serves);
});
