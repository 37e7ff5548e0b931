import { expect, test } from "vitest";
import { explore } from "../testing/explore.ts";

async function violationsOf(count: number, adjust: Parameters<typeof explore>[1] = {}): Promise<string[]> {
	const violations: string[] = [];
	for (let seed = 1; seed <= count; seed++) violations.push((await explore(seed, adjust)) ?? "");
	return violations.filter((each) => each !== "");
}

test("OK implies that the program has the current data, and disco-env catches up", async () => {
	expect(await violationsOf(1_500)).toEqual([]);
});

test("that also holds if the file is swapped or replaced while writes are retried", async () => {
	expect([await explore(22_997), await explore(58_619)]).toEqual([undefined, undefined]);
});

test("the simulation finds the false OK of a tool that trusts its file after a reboot", async () => {
	expect((await violationsOf(600, { runsCommandAtStart: false })).join()).toMatch(/OK, but .*the machine reboots/);
});
