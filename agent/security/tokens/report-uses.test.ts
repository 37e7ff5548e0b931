import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import { UseLog } from "../policy/index.ts";
import { reportUses } from "./report-uses.ts";

it("reports new uses until it succeeds, and everything again later", async () => {
	const clock = new FakeClock();
	const uses = new UseLog(undefined, clock.monotonicMs.bind(clock));
	const reports: number[] = [];
	let isReachable = false;

	const acl = {
		reportUses: async (seen: readonly unknown[]) => {
			reports.push(seen.length);
			if (!isReachable) throw new Error("no leader");
		},
	} as unknown as AclEndpoints;

	let noted = 0;
	const recordImplicitUses = async () => void noted++;
	const end = reportUses({ uses, recordImplicitUses, acl: () => acl, token: () => "", clock, logger: silentLogger });
	await clock.advanceAsync(60_000);
	expect(reports).toEqual([]);

	uses.record("a", { permission: { resource: "key", access: "read" }, name: "x" });
	await clock.advanceAsync(20_000);
	expect(reports).toEqual([1, 1]);

	isReachable = true;
	await clock.advanceAsync(60_000);
	expect(reports).toEqual([1, 1, 1]);

	// The uses are reported again, because a new leader may not know about them.
	await clock.advanceAsync(300_000);
	expect(reports).toHaveLength(4);

	uses.record("a", { permission: { resource: "key", access: "read" }, name: "x" });
	await clock.advanceAsync(70_000);
	// The leader learns that the use continues.
	expect(reports).toHaveLength(5);
	expect(noted).toBe(9);

	end();
	await clock.advanceAsync(600_000);
	expect([reports.length, noted]).toEqual([5, 9]);
});
