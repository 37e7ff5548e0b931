import { test } from "vitest";
import { disturbances } from "./disturbances.ts";
import { changeAll, expectCurrent, survive } from "./invariant.ts";
import { startMachine } from "./machine.ts";

// Tests that the three tools catch up after each disturbance, or say that they are behind.

const names = Object.keys(disturbances) as (keyof typeof disturbances)[];

test.for([...names.map((name) => [name, 5] as const), ["the agent is away", 150] as const])(
	"%s for %i seconds",
	{ timeout: 480_000 },
	async ([name, seconds]) => {
		const machine = await startMachine();
		await changeAll(machine, 1);
		await expectCurrent(machine, 1);

		const tookMs = await survive(machine, disturbances[name], 2, seconds * 1_000);
		console.info(`${name} for ${seconds} s: all lines were current ${Math.round(tookMs)} ms later`);
	},
);
