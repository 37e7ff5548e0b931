import { describe, expect, it } from "vitest";
import { countStates, type HealthState } from "../lib/api/index.ts";
import { describeCounts, stateOfCounts, stateOfInstance } from "./health.ts";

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
		[states(2, 10), "warning", "10 of 12 healthy"],
		[states(5, 1), "warning", "1 of 6 healthy"],
		[states(1, 0, ["maintenance"]), "critical", "0 of 2 healthy"],
		[states(0, 8, ["maintenance"]), "maintenance", "8 of 9 healthy"],
		[states(0, 2, ["warning"]), "warning", "1 of 3 warning"],
		[states(0, 8, ["none"]), "passing", "9 of 9 healthy"],
		[states(0, 0, ["none"]), "none", "1 without checks"],
	])("%j is %s: %s", (counts, state, text) => {
		expect(stateOfCounts(counts)).toBe(state);
		expect(describeCounts(counts)).toBe(text);
	});
});
