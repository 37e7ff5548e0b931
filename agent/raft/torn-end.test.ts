import { expect, it } from "vitest";
import { FakeDisk, fakeRandom } from "../../lib/env/testing/index.ts";
import type { Entry } from "./core/index.ts";
import { RaftStore } from "./raft-store.ts";
import { encodeBatch, encodeSegmentHeader, entryHeaderBytes, segmentHeaderBytes } from "./segment-format.ts";
import { scanSegment, scanSegmentWithPauses } from "./segment-scan.ts";

const dir = "raft";
const open = (disk: FakeDisk) => RaftStore.open({ disk, dir, random: fakeRandom(1) });
const command = (index: number, sizeBytes: number): Entry => {
	return { index, term: 3, type: "command", data: new Uint8Array(sizeBytes).fill(index) };
};

async function logPath(disk: FakeDisk): Promise<string> {
	const name = (await disk.list(dir)).find((each) => each.startsWith("log-"));
	return `${dir}/${name}`;
}

/** How many zeros a killed server leaves at the end of the file. */
it.each([0, 2_000])(
	"a changed bit in any synced entry is found, also in the last ones (%i zeros follow)",
	async (reservedBytes) => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([command(1, 10)]);

		const path = await logPath(disk);
		const firstSizeBytes = (await disk.read(path))?.length ?? 0;
		await store.append([command(2, 10), command(3, 10)]);
		await store.close();

		const whole = (await disk.read(path)) ?? new Uint8Array();
		for (let bit = firstSizeBytes * 8; bit < whole.length * 8; bit++) {
			const damaged = new Uint8Array(whole.length + reservedBytes);
			damaged.set(whole);
			damaged[bit >> 3] = (whole[bit >> 3] as number) ^ (1 << (bit & 7));
			disk.edit(path, () => damaged);
			await expect(open(disk), `bit ${bit}`).rejects.toMatchObject({ code: "LOG_CORRUPT" });
		}
	},
);

/** Returns a segment with one entry, of which only `end` is in the second sector. */
function crossingSegment(end: readonly number[]): Uint8Array {
	const header = encodeSegmentHeader({ firstIndex: 1, salt: 9 });
	const value = [...new Uint8Array(512 - header.length - entryHeaderBytes).fill(7), ...end];
	const batch = encodeBatch([{ type: "command", term: 1, index: 1, command: Uint8Array.from(value) }], 9);
	return Uint8Array.from([...header, ...batch]);
}

const scanned = (bytes: Uint8Array) => scanSegment(bytes, { path: "log", firstIndex: 1, last: true });

it.each([1, 8])("a changed bit is found in a last entry that has only %i zeros in its last sector", (zeros) => {
	const whole = crossingSegment(Array(zeros).fill(0));
	expect(scanned(whole).entries).toHaveLength(1);
	for (let at = segmentHeaderBytes; at < whole.length; at += 5) {
		const damaged = whole.with(at, (whole[at] as number) ^ (1 << (at % 8)));
		expect(() => scanned(damaged), `byte ${at}`).toThrow("near the end of the log, is damaged");
	}
});

it("an entry is unfinished if its only wrong bit is in a sector that was not written", () => {
	expect(scanned(crossingSegment([1]).with(512, 0)).entries).toEqual([]);
});

it("an unfinished write is not mistaken for damage", async () => {
	for (let seed = 1; seed <= 100; seed++) {
		const random = fakeRandom(seed);
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([command(1, 10)]);
		disk.injectErrors((operation) => {
			// The power fails while the second write is being synced.
			if (operation === "sync") throw new Error("no power");
			return undefined;
		});
		const sizes = Array.from({ length: 6 }, () => Math.floor(random.next() * 700));
		await store.append(sizes.map((size, at) => command(at + 2, size))).catch(() => undefined);
		const { restored } = await open(disk.crash(random));
		expect(restored.entries[0]?.index, `seed ${seed}`).toBe(1);
	}
});

const head = (index: number) => {
	return { index, term: 3, configuration: { servers: [] }, configurationIndex: 1, indexOffset: 0 };
};

it("a segment that a crash left without entries is used again", async () => {
	const disk = new FakeDisk();
	const { store } = await open(disk);
	await store.saveHardState({ term: 3, votedFor: undefined });
	await store.append([command(1, 10)]);
	await store.takeSnapshot(head(1), [], () => 0);
	await store.append([command(2, 10)]);
	await store.close();
	const path = `${dir}/log-${"2".padStart(20, "0")}`;
	disk.edit(path, (bytes) => bytes.slice(0, 28));

	const { store: again } = await open(disk);
	await again.takeSnapshot(head(1), [], () => 0);
	await again.append([command(2, 10)]);
	await again.append([command(3, 10)]);
	await again.takeSnapshot(head(2), [], () => 2);
	await again.close();
	expect((await open(disk)).restored.entries.map(({ index }) => index)).toEqual([2, 3]);

	// Version 0.1.0 wrote a second header instead.
	disk.edit(path, (bytes) => new Uint8Array([...encodeSegmentHeader({ firstIndex: 2, salt: 1 }), ...bytes]));
	expect((await open(disk)).restored.entries.map(({ index }) => index)).toEqual([2, 3]);
});

it("a write that a full disk cut short does not stay in front of a new segment", async () => {
	const disk = new FakeDisk();
	const { store } = await open(disk);
	await store.saveHardState({ term: 3, votedFor: undefined });
	await store.append([command(1, 10)]);
	disk.sizeBytesMax = disk.sizeBytes + 20;
	await expect(store.append([command(2, 10)])).rejects.toMatchObject({ code: "ENOSPC" });
	disk.sizeBytesMax = Number.POSITIVE_INFINITY;
	await store.takeSnapshot(head(1), [], () => 0);
	await store.append([command(2, 10)]);
	await store.close();
	expect((await open(disk)).restored.entries.map(({ index }) => index)).toEqual([1, 2]);
});

/**
 * Counts how often the reader pauses on a segment whose only entry is incomplete and has a value that repeats these
 * bytes.
 */
async function countPauses(repeated: Uint8Array): Promise<number> {
	const batch = encodeBatch([{ type: "command", term: 1, index: 1, command: Buffer.alloc(256 * 1024, repeated) }], 9);
	const file = Buffer.concat([encodeSegmentHeader({ firstIndex: 1, salt: 9 }), batch.subarray(0, -1)]);
	let pauses = 0;
	const { entries } = await scanSegmentWithPauses(file, { path: "log", firstIndex: 1, last: true }, async () => {
		pauses++;
	});
	expect(entries).toEqual([]);
	return pauses;
}

it("an unfinished value with many zeros costs no checksums, and one that imitates entries is searched with pauses", async () => {
	expect(await countPauses(Uint8Array.of(0, 2))).toBe(0);
	const other = encodeBatch([{ type: "command", term: 1, index: 2, command: new Uint8Array(8_192) }], 1);
	expect(await countPauses(other.subarray(0, 32))).toBeGreaterThan(10);
});
