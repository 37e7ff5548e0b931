import { expect, it } from "vitest";
import { noCounts } from "../../protocol/traffic/index.ts";
import { noIncrease, Tally } from "./tally.ts";

it.each([
	["wait, and only some have failed yet", { Requests: 20, Broken: 5 }, 5, [1, 1]],
	["succeed, except for some from before", { Requests: 10, Responses: 10, Broken: 10 }, 0, [2, 1]],
	["wait, and none has failed yet", { Requests: 20 }, 0, [2, 0]],
	["stay open after their response", { Requests: 101, Responses: 100, Broken: 1, Open: 100 }, 0, [10.1, 0.1]],
	["are TCP connections", { Requests: 101, Broken: 1 }, 0, [10.1, 0.1], false],
])("the rates of requests that %s", (_, counts, gaveUp, rates, isHttp = true) => {
	const tally = new Tally();
	tally.add({ ...noIncrease, counts: { ...noCounts, ...counts } });
	tally.gaveUp = gaveUp;

	tally.endPeriod(10, { isHttp });
	expect([tally.report.RequestsPerSecond, tally.report.ErrorsPerSecond]).toEqual(rates);
});
