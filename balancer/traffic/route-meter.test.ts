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
