import { describe, expect, it } from "vitest";
import { countStates, type HealthState, stateOfService } from "../../lib/api/index.ts";
import { describeCounts, stateOfInstance } from "./health.ts";

const check = (Status: "passing" | "warning" | "critical", CheckID = "c", ServiceID = "s") => ({
	CheckID,
	Status,
	ServiceID,
});

describe("the state of an instance", () => {
	it.each([
		["no checks", [], "none"],
		["no checks of its own", [check("passing", "serfHealth", "")], "none"],
		["the worst check", [check("passing"), check("critical"), check("warning")], "critical"],
		[
			"maintenance, which hides other problems",
			[check("critical"), check("critical", "_node_maintenance")],
			"maintenance",
		],
		["no ended maintenance", [check("passing", "_service_maintenance:web")], "passing"],
	] as const)("is that of %s", (_name, checks, state) => {
		expect(stateOfInstance(checks)).toBe(state);
	});
});

describe("a service", () => {
	const states = (critical: number, passing: number, others: readonly HealthState[] = []) =>
		countStates([
			...Array<HealthState>(critical).fill("critical"),
			...Array<HealthState>(passing).fill("passing"),
			...others,
		]);

	it.each([
		[states(2, 10), "warning", "2 of 12 down"],
		[states(5, 1), "critical", "5 of 6 down"],
		[states(1, 0, ["maintenance"]), "critical", "1 of 2 down, 1 in maintenance"],
		[states(0, 8, ["maintenance"]), "passing", "8 passing, 1 in maintenance"],
		[states(0, 8, ["none"]), "passing", "9 passing"],
		[states(0, 0, ["none"]), "none", "1 instance, no checks"],
	])("%j is %s: %s", (counts, state, text) => {
		expect(stateOfService(counts)).toBe(state);
		expect(describeCounts(counts)).toBe(text);
	});
});
