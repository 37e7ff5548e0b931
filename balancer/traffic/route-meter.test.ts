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
	["503 for all requests, after their hold", { Responses: 10, ServerErrors: 10 }, {}, [1, 1]],
	["503 for half of the requests", { Responses: 20, ServerErrors: 10 }, { Responses: 10 }, [2, 1]],
	["503 while other responses stay open", { Responses: 10, ServerErrors: 10 }, { Responses: 10 }, [2, 1]],
	["503 while earlier streams end", { Requests: 10, Responses: 510, ServerErrors: 10 }, { Requests: 10 }, [1, 1]],
	["redirects to a login page", { Responses: 50, ServerErrors: 3 }, { Responses: 5, ServerErrors: 3 }, [5, 0.3]],
])("the rates of a route that returns its own %s", (_, backend, instance, rates) => {
	const meter = new RouteMeter();
	const row = (server: string | undefined, counts: object) => ({
		counters: { server },
		increase: { ...noIncrease, counts: { ...noIncrease.counts, ...counts } },
	});
	const served = { route: { address: { scheme: "http" } }, backend: { servers: [] } };

	for (let period = 0; period < 2; period++) {
		const rows = [row(undefined, { Requests: 50, ...backend }), row("shop-1", instance)];
		meter.addReading(rows as never, served as never);
		meter.total.endPeriod(10, { isHttp: true });
		expect([meter.total.report.RequestsPerSecond, meter.total.report.ErrorsPerSecond]).toEqual(rates);
	}
});
