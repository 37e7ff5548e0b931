import { expect, it } from "vitest";
import type { Problem, RouteReport } from "../protocol/api/index.ts";
import { findFaults, withFaults } from "./service-faults.ts";

const healthy = { state: "passing", health: "1 of 1 healthy" } as const;
const route = (State: string, Cause: string) =>
	({ Service: "api", State, Cause, Problems: ["why"] }) as unknown as RouteReport;
const crash = { Code: "crash-loop", Reason: "it crashes", Services: ["api"] } as unknown as Problem;

it.each([
	[[route("down", "probes-failing")], [crash], { state: "critical", health: "Route down", reason: "why" }],
	[[route("degraded", "requests-failing")], [], { state: "warning", health: "Route degraded", reason: "why" }],
	[[], [crash], { state: "warning", health: "Crash loop", reason: "it crashes" }],
	[[route("down", "certificate")], [], healthy],
])("shows %j and %j on a service that passes its checks", (routes, problems, expected) => {
	expect(withFaults(healthy, findFaults(routes, problems))).toEqual(expected);
});

it("keeps a worse state of the checks", () => {
	const down = { state: "critical", health: "0 of 1 healthy" } as const;
	expect(withFaults(down, findFaults([], [crash]))).toBe(down);
});
