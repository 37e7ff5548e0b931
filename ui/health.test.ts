import { describe, expect, it } from "vitest";
import { countStates, describeService, type State } from "./health.ts";

describe("a service", () => {
	const states = (critical: number, passing: number, others: readonly State[] = []) =>
		countStates([...Array<State>(critical).fill("critical"), ...Array<State>(passing).fill("passing"), ...others]);

	it.each([
		[states(2, 10), "warning", "10 of 12 healthy"],
		[states(5, 1), "warning", "1 of 6 healthy"],
		[states(1, 0, ["maintenance"]), "critical", "0 of 2 healthy"],
		[states(0, 8, ["maintenance"]), "maintenance", "8 of 9 healthy"],
		[states(0, 2, ["warning"]), "warning", "1 of 3 warning"],
		[states(0, 3, ["ejected"]), "warning", "1 of 4 ejected"],
		[states(0, 1, ["starting"]), "starting", "1 of 2 starting"],
		[states(0, 8, ["none"]), "passing", "9 of 9 healthy"],
		[states(0, 0, ["none"]), "none", "1 without checks"],
	])("%j is %s: %s", (counts, state, text) => {
		const faults = counts.ejected ? [{ service: "api", kind: "ejected", reason: "" } as const] : [];
		expect(describeService(counts, { faults })).toEqual({ state, health: text });
	});
});
