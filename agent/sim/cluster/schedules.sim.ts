import { expect, it } from "vitest";
import { seedsTimeoutMs } from "../timeout.ts";
import { competingMemberChanges } from "./member-changes.ts";
import { powerCuts } from "./power-cuts.ts";
import { runCluster } from "./run.ts";
import { crashesOnSlowDisks, damagedLastWrites, figure8, injectDataLoss, restartedVoters } from "./schedules.ts";

const seedCount = process.env["DISCO_EXPLORE"] === undefined ? 1 : 500;

it.each([
	crashesOnSlowDisks,
	damagedLastWrites,
	figure8,
	injectDataLoss,
	restartedVoters,
	competingMemberChanges,
	powerCuts,
])("nothing is lost when %o repeats", { timeout: seedsTimeoutMs }, async (faults) => {
	for (let seed = 1; seed <= seedCount; seed++) {
		const { violation } = await runCluster({ seed, faults, appendEntriesMax: 1 });
		expect(violation, `seed ${seed}`).toBeUndefined();
	}
});

it("nothing is lost when servers lose their data and keep their IDs", { timeout: seedsTimeoutMs }, async () => {
	const { violation } = await runCluster({ seed: 2, faults: injectDataLoss, appendEntriesMax: 1 });
	expect(violation).toBeUndefined();
});
