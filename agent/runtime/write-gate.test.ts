import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { WriteGate } from "./write-gate.ts";

it("runs an action between the writes, and continues after failures", async () => {
	const gate = new WriteGate();
	const events: string[] = [];
	const step = (name: string) => async () => {
		events.push(`${name} begins`);
		await setImmediate();
		events.push(`${name} ends`);
		throw new Error(name);
	};

	const results = await Promise.allSettled([
		...[gate.shared(step("a")), gate.shared(step("b"))],
		...[gate.alone(step("X")), gate.alone(step("Y")), gate.shared(step("c"))],
	]);
	expect(results).toMatchObject([..."abXYc"].map((message) => ({ reason: { message } })));
	expect(events.join(", ")).toBe(
		"a begins, b begins, a ends, b ends, X begins, X ends, Y begins, Y ends, c begins, c ends",
	);
});
