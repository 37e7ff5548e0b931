import { expect } from "vitest";
import { type Plan, runInterrupted } from "./interruptions.ts";

/**
 * Repeats a change, and interrupts it one step later each time. `SIM_STEP` selects one step and prints its run. Returns
 * how many runs abandoned an upgrade whose HAProxy started all the same.
 */
export async function interruptAtEveryStep(plan: Omit<Plan, "step">): Promise<{ abandonedStarts: number }> {
	const onlyStep = process.env["SIM_STEP"];
	const trace = onlyStep ? (line: string) => process.stdout.write(`${line}\n`) : undefined;
	let abandonedStarts = 0;

	for (let step = Number(onlyStep ?? 0); ; step++) {
		const { violation, isLastStep, hasAbandonedStart } = await runInterrupted({ ...plan, step }, trace);
		expect(violation, `SIM_SEED=${plan.seed} SIM_STEP=${step}`).toBeUndefined();
		if (hasAbandonedStart) abandonedStarts++;

		// A change that completes after a few steps has not taken place.
		if (isLastStep) expect(step).toBeGreaterThan(20);
		if (isLastStep || onlyStep) return { abandonedStarts };
	}
}
