import { describe, expect, it } from "vitest";
import { FakeDisk, fakeRandom, settle } from "../../lib/env/testing/index.ts";
import { encodeRestoreEntries, RestoreAssembler } from "./restore-entries.ts";
import { LocalLog } from "./testing/local-log.ts";
import { bytes, foreignSnapshot, List } from "./testing/shared-tests.ts";

async function onDisk(disk: FakeDisk) {
	const machine = new List();
	const log = new LocalLog({ disk, dir: "raft", random: fakeRandom(1), machine });
	await log.start();
	return { log, machine };
}

describe("a foreign snapshot on disk", () => {
	it("is what a restart finds, with what came after it", async () => {
		const disk = new FakeDisk();
		const first = await onDisk(disk);
		for (const command of ["a", "b", "c"]) await first.log.propose(bytes(command));
		const restored = first.log.restore(foreignSnapshot('["x"]', 900));
		const after = first.log.propose(bytes("y"));
		await Promise.all([restored, after]);
		const found = await onDisk(disk.crash(fakeRandom(7)));
		expect(found.machine.items).toEqual(["x", "y"]);
		expect(found.log.state().lastIndex).toBeGreaterThan(902);
		await found.log.propose(bytes("z"));
		const again = await onDisk(disk.crash(fakeRandom(8)));
		expect(again.machine.items.slice(0, 2)).toEqual(["x", "y"]);
	});

	it("is there whole, or not at all, whenever the power goes", async () => {
		for (let seed = 1; seed <= 60; seed++) {
			const random = fakeRandom(seed);
			let operations = 3 + (seed % 20);
			const disk = new FakeDisk({ delay: () => (operations-- > 0 ? Promise.resolve() : new Promise(() => undefined)) });
			const machine = new List();
			const log = new LocalLog({ disk, dir: "raft", random: fakeRandom(1), machine });
			let answered = 0;
			const work = (async () => {
				await log.start();
				for (const command of ["a", "b"]) await log.propose(bytes(command));
				answered = 1;
				await log.restore(foreignSnapshot('["x"]', 50));
				answered = 2;
				await log.propose(bytes("y"));
				answered = 3;
			})();
			work.catch(() => undefined);
			await settle();
			await settle();
			const crashed = disk.crash(random);
			operations = Number.POSITIVE_INFINITY;
			const found = await onDisk(crashed);
			const allowed = [[], ["a"], ["a", "b"], ["x"], ["x", "y"]].slice([0, 2, 3, 4][answered]);
			expect(allowed, `seed ${seed}`).toContainEqual(found.machine.items);
			// The restored log must accept new commands.
			await found.log.propose(bytes("more"));
			await found.log.close();
		}
	});
});

it("reports a snapshot whose pieces were discarded by a new leadership", () => {
	const gathering = new RestoreAssembler();
	const [begin = bytes(""), piece = bytes(""), end = bytes("")] = encodeRestoreEntries({
		pieces: [bytes("x")],
		newestIndex: 9,
	});
	expect([begin, piece].map((command) => gathering.add(command))).toEqual([undefined, undefined]);
	gathering.abandon();
	expect([piece, end].map((command) => gathering.add(command))).toEqual([undefined, "discarded"]);
});
