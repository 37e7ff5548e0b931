import { test } from "vitest";
import { disturbances } from "./disturbances.ts";
import { changeAll, expectCurrent, survive } from "./invariant.ts";
import { startMachine } from "./machine.ts";

// The short form of `catch-up-long.test.ts`. It leaves out the disturbances that take a timeout to notice.

const names = [
	"the agent is away",
	"the disk is full",
	"no descriptor is free",
	"the commands fail",
	"the tools are frozen",
	"the logs are closed",
] as const;

test("the three tools catch up after one disturbance after the other", { timeout: 240_000 }, async () => {
	const machine = await startMachine();
	await changeAll(machine, 1);
	await expectCurrent(machine, 1);

	for (const [index, name] of names.entries()) await survive(machine, disturbances[name], index + 2, 1_500);
});
