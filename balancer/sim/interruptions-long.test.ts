import { test } from "vitest";
import { isExploring } from "../../test/support/long.ts";
import { changes, type Plan } from "./interruptions.ts";
import { interruptAtEveryStep } from "./sweep.ts";

// docs/internals/proxy-simulation.md describes the model and the checks.

const onlySeed = process.env["SIM_SEED"];
const newSeeds = Array.from({ length: 20 }, () => Math.floor(Math.random() * 2 ** 30));
/** With the first seed, a download outlasts the time limit of the self-restart. With the second, it ends earlier. */
const fixedSeeds = [1, 2];
const seeds = onlySeed ? [Number(onlySeed)] : isExploring ? newSeeds : fixedSeeds;

const sweeps = Object.entries(changes).flatMap(([change, { interruptions }]) =>
	interruptions.flatMap((interruption) => seeds.map((seed) => [change as Plan["change"], interruption, seed] as const)),
);

test.each(sweeps)("%s survives at every step: %s (seed %i)", async (change, interruption, seed) => {
	await interruptAtEveryStep({ seed, change, interruption });
});
