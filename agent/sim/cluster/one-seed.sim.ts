import { expect, it } from "vitest";
import { runSeed } from "./run-seed.ts";

const usual = process.env["DISCO_EXPLORE"] === undefined ? [1] : [1, 2, 3, 4];

it("the same seed is the same run", async () => {
	const seeds = process.env["SIM_SEED"] === undefined ? usual : [Number(process.env["SIM_SEED"])];
	const hashes = new Set<string>();
	for (const seed of seeds) {
		const first = await runSeed(seed);
		expect(first.violation, `seed ${seed}`).toBeUndefined();
		expect(first.events).toBeGreaterThan(100);
		expect(await runSeed(seed)).toEqual(first);
		hashes.add(first.hash);
	}
	expect(hashes.size).toBe(seeds.length);
});
