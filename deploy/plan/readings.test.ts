import { expect, test } from "vitest";
import type { TrafficReport } from "../../protocol/api/index.ts";
import { recentCounts } from "./readings.ts";

const route = "http://shop.test";
const Total = { Requests: [60, 60, 60], ClientErrors: [4, 2, 1], Errors: [20, 10, 1], MeanMs: [5, 5, 5] };
const Routes = [{ Address: route, History: { StepMs: 60_000, Total } }];
const report = { Balancers: [{ Routes }] } as unknown as TrafficReport;

test.each([
	["no rollback", undefined, 31, 7],
	["a rollback a moment ago", 5_000, 0, 0],
	["a rollback in the previous minute", 90_000, 1, 1],
])("after %s, only the later errors are usual", (_, ageMs, ServerErrors, ClientErrors) => {
	expect(recentCounts(report, route, ageMs)).toMatchObject({ Responses: 180, ServerErrors, ClientErrors });
});
