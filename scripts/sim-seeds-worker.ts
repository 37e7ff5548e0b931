import { type RunResult, runSeed } from "../agent/sim/cluster/index.ts";

/** The result of one seed. */
export type SeedReport = RunResult & { readonly seed: number; readonly cpuMs: number };

/** Seeds that are a multiple of this number run twice, to check that runs are deterministic. */
const twiceEvery = 100;

async function report(seed: number): Promise<SeedReport> {
	const before = process.cpuUsage();
	const result = await runSeed(seed);
	const { user, system } = process.cpuUsage(before);

	let { violation } = result;
	if (violation === undefined && seed % twiceEvery === 0 && (await runSeed(seed)).hash !== result.hash)
		violation = "the second run of this seed differs from the first one";
	return { ...result, violation, seed, cpuMs: (user + system) / 1_000 };
}

/** Runs each seed that `sim-seeds.ts` sends, and sends its result back. */
process.on("message", (seed: number) => {
	void report(seed).then((result) => process.send?.(result));
});
