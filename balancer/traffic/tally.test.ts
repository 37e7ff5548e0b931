import { expect, it } from "vitest";
import { noCounts } from "../../protocol/traffic/index.ts";
import { noIncrease, Tally } from "./tally.ts";

it.each([
	["wait, and only some have failed yet", { Requests: 20, Broken: 5 }, 5, [1, 1]],
	["succeed, except for some from before", { Requests: 10, Responses: 10, Broken: 10 }, 0, [2, 1]],
	["wait, and none has failed yet", { Requests: 20 }, 0, [2, 0]],
])("the rates of requests that %s", (_, counts, gaveUp, rates) => {
	const tally = new Tally();
	tally.add({ ...noIncrease, counts: { ...noCounts, ...counts } });
	tally.gaveUp = gaveUp;

	tally.endPeriod(10);
	expect([tally.report.RequestsPerSecond, tally.report.ErrorsPerSecond]).toEqual(rates);
});
