import { afterEach, expect, test, vi } from "vitest";
import { Driver } from "../haproxy/driver.ts";
import { FileComparison } from "./file-comparison.ts";
import { haproxySeeds, simulate } from "./testing/simulate.ts";

afterEach(() => void vi.restoreAllMocks());

async function findViolations(count: number, step = 1): Promise<readonly string[]> {
	const found: string[] = [];
	for (let seed = step; seed <= count * step; seed += step)
		for (const violation of (await simulate(seed)).violations) found.push(`seed ${seed}: ${violation}`);
	return found;
}

test("OK implies that the program has the current data, and disco-template catches up", async () => {
	expect(await findViolations(800)).toEqual([]);
});

test.each([
	["the program of -exec is started by hand just before a rollback", 132_912],
	["two files of one command are broken, and are corrected one after the other", 44_862],
])("that also holds if %s", async (_, seed) => {
	expect((await simulate(seed)).violations).toEqual([]);
});

test("the simulation finds the false OK of a tool that never looks at its files", async () => {
	vi.spyOn(FileComparison.prototype, "start").mockReturnValue();
	expect((await findViolations(24)).join()).toContain("OK although the program is behind");
});

test("the simulation finds the false OK of a tool that never looks at HAProxy", async () => {
	vi.spyOn(Driver.prototype, "observe").mockReturnValue("unknown");
	expect((await findViolations(12, haproxySeeds)).join()).toContain("OK although the program is behind");
});
