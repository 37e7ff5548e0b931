import { expect, it } from "vitest";
import { RouteMeter } from "./route-meter.ts";
import { noIncrease } from "./tally.ts";

it.each([
	[true, 2],
	[false, 3],
])("a visitor who gives up (connected: %s) leaves %i of three counted 4xx", (wasConnected, expected) => {
	const meter = new RouteMeter();
	meter.addGiveUp(undefined, { wasConnected });

	const increase = { ...noIncrease, counts: { ...noIncrease.counts, ClientErrors: 3 } };
	const served = { route: { address: { scheme: "http" } }, backend: { servers: [] } };
	meter.addReading([{ counters: {}, increase }] as never, served as never);
	expect([meter.total.gaveUp, meter.total.total.counts.ClientErrors]).toEqual([1, expected]);
});

it.each([
	["all requests", 0, [1, 1]],
	["half of the requests", 10, [2, 1]],
])("the rates of a route that returns its own 503 for %s, after their hold", (_, Responses, rates) => {
	const meter = new RouteMeter();
	const row = (server: string | undefined, counts: object) => ({
		counters: { server },
		increase: { ...noIncrease, counts: { ...noIncrease.counts, ...counts } },
	});
	const served = { route: { address: { scheme: "http" } }, backend: { servers: [] } };

	for (let period = 0; period < 2; period++) {
		const rows = [row(undefined, { Requests: 50, ServerErrors: 10 }), row("shop-1", { Responses })];
		meter.addReading(rows as never, served as never);
		meter.total.endPeriod(10, { isHttp: true });
		expect([meter.total.report.RequestsPerSecond, meter.total.report.ErrorsPerSecond]).toEqual(rates);
	}
});
