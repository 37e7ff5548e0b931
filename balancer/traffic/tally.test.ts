import { expect, it } from "vitest";
import { noCounts } from "../../protocol/traffic/index.ts";
import { noIncrease, Tally } from "./tally.ts";

it.each([
	["wait, and only some have failed yet", { Requests: 20, Broken: 5, Open: 10 }, 5, [1, 1]],
	["succeed, except for some from before", { Requests: 10, Responses: 10, Broken: 10 }, 0, [2, 1], 10],
	["wait, and none has failed yet", { Requests: 20, Open: 20 }, 0, [2, 0]],
	["get the balancer's 503 after their hold", { Requests: 10, ServerErrors: 10, Open: 15 }, 0, [1, 1], 15],
	["get that 503 or a response", { Requests: 20, Responses: 10, ServerErrors: 10 }, 0, [2, 1]],
])("the rates of requests that %s", (_, counts, gaveUp, rates, openBefore = 0) => {
	const tally = new Tally();
	tally.add({ ...noIncrease, counts: { ...noCounts, Requests: openBefore, Open: openBefore } });
	tally.endPeriod(10);

	tally.add({ ...noIncrease, counts: { ...noCounts, ...counts } });
	tally.gaveUp = gaveUp;

	tally.endPeriod(10);
	expect([tally.report.RequestsPerSecond, tally.report.ErrorsPerSecond]).toEqual(rates);
});
