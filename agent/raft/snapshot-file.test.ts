import { expect, test } from "vitest";
import { crc32 } from "../../lib/checksum/index.ts";
import { FakeDisk } from "../../lib/env/testing/index.ts";
import { openLogDir } from "./log-directory.ts";
import { readSnapshot, writeSnapshot } from "./snapshot-file.ts";

const head = { index: 7, term: 2 };
const [first, second] = [Uint8Array.of(1, 2), Uint8Array.of(3, 4)];

async function withSnapshot() {
	const disk = new FakeDisk();
	await disk.makeDir("raft");
	await writeSnapshot(disk, "raft/s", head, [first, new Uint8Array(), second]);
	return disk;
}

test("a snapshot with a changed byte, a missing end, or a missing or misplaced piece is never read", async () => {
	const disk = await withSnapshot();
	expect(await readSnapshot(disk, "raft/s")).toEqual({ head, pieces: [first, second] });

	const whole = Uint8Array.from((await disk.read("raft/s")) ?? []);
	const changed = Array.from(whole, (byte, at) => whole.with(at, byte ^ 1));
	const shortened = Array.from(whole, (_, at) => whole.slice(0, at));
	const withoutFirstPiece = Uint8Array.of(...whole.subarray(0, 32), ...whole.subarray(42));
	const swapped = Uint8Array.of(
		...whole.subarray(0, 32),
		...whole.subarray(42, 52),
		...whole.subarray(32, 42),
		...whole.subarray(52),
	);
	for (const damaged of [...changed, ...shortened, withoutFirstPiece, swapped]) {
		await disk.writeAtomic("raft/s", damaged);
		await expect(readSnapshot(disk, "raft/s")).rejects.toMatchObject({ code: "LOG_CORRUPT" });
	}
});

test("a write that fails keeps the previous snapshot, and leaves no file", async () => {
	const disk = await withSnapshot();
	function* failing() {
		yield second;
		throw new Error("the disk is full");
	}

	await expect(writeSnapshot(disk, "raft/s", head, failing())).rejects.toThrow("full");
	expect(await disk.list("raft")).toEqual(["s"]);
	expect((await readSnapshot(disk, "raft/s"))?.pieces).toEqual([first, second]);
});

test.each(["disco-raft 2\n", "Consul's database", "\0".repeat(4_096)])(
	"a directory of another format stays untouched: %#",
	async (text) => {
		const disk = new FakeDisk();
		await disk.makeDir("raft");
		await disk.writeAtomic("raft/raft.db", new TextEncoder().encode(text));

		await expect(openLogDir(disk, "raft")).rejects.toMatchObject({ code: "LOG_FORMAT_UNKNOWN" });
		expect(new TextDecoder().decode(await disk.read("raft/raft.db"))).toBe(text);
	},
);

test("a missing file is no snapshot, and the rest of an interrupted write does not damage the next one", async () => {
	const disk = await withSnapshot();
	expect(await readSnapshot(disk, "raft/next")).toBeUndefined();

	await disk.writeAtomic("raft/next.tmp", first);
	expect(await writeSnapshot(disk, "raft/next", head, [second])).toEqual({ sizeBytes: 50 });
	expect(await readSnapshot(disk, "raft/next")).toEqual({ head, pieces: [second] });
});

test.each([
	["a later format", 11, "LOG_FORMAT_UNKNOWN"],
	["another kind of file", 0, "LOG_CORRUPT"],
])("%s is refused although its checksum is right", async (_, offset, code) => {
	const disk = await withSnapshot();
	const bytes = Buffer.from((await disk.read("raft/s")) ?? []);
	bytes[offset] = 2;
	bytes.writeUInt32BE(crc32(bytes.subarray(0, 28)), 28);

	await disk.writeAtomic("raft/s", bytes);
	await expect(readSnapshot(disk, "raft/s")).rejects.toMatchObject({ code });
});
