import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { between, FakeDisk, fakeRandom, settle } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Entry } from "./core/index.ts";
import { RaftStore, type SnapshotHead } from "./raft-store.ts";

const dir = "raft";
const configuration = { servers: [{ id: "a", address: "a:1", voter: true }] };
const entry = (index: number, term: number, text = `${index}/${term}`): Entry => ({
	index,
	term,
	type: "command",
	data: new TextEncoder().encode(text),
});
const head = (index: number, term: number): SnapshotHead => ({
	index,
	term,
	configuration,
	configurationIndex: 1,
	indexOffset: 0,
});

async function open(disk: FakeDisk) {
	return RaftStore.open({ disk, dir, random: fakeRandom(1) });
}

/** Restarts the store and returns the index and term of all entries as text. */
async function reopenAndList(disk: FakeDisk): Promise<string> {
	const { store, restored } = await open(disk);
	await store.close();
	return restored.entries.map(({ index, term }) => `${index}/${term}`).join(" ");
}

describe("Raft's store", () => {
	it("keeps entries of every type, term and vote", async () => {
		const disk = new FakeDisk();
		const { store, restored } = await open(disk);
		expect(restored).toEqual({ hardState: { term: 0, votedFor: undefined }, snapshot: undefined, entries: [] });

		const entries: Entry[] = [
			{ index: 1, term: 1, type: "configuration", data: new Uint8Array(), configuration },
			{ index: 2, term: 2, type: "no-op", data: new Uint8Array() },
			entry(3, 2),
			{ index: 4, term: 2, type: "barrier", data: new Uint8Array() },
			{ index: 5, term: 2, type: "restore", data: Uint8Array.of(0) },
		];

		await store.append(entries);
		await store.saveHardState({ term: 7, votedFor: "b" });
		await store.close();

		const again = await open(disk);
		expect(again.restored).toEqual({ hardState: { term: 7, votedFor: "b" }, snapshot: undefined, entries });
	});

	it("replaces entries from the first of a batch on, across segments and restarts", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1), entry(2, 1), entry(3, 1)]);
		await store.append([entry(4, 1)]);
		await store.append([entry(3, 2), entry(4, 2)]);
		expect(await reopenAndList(disk)).toBe("1/1 2/1 3/2 4/2");
		await store.append([entry(1, 3)]);
		await store.append([entry(2, 3)]);
		await store.close();
		expect(await reopenAndList(disk)).toBe("1/3 2/3");
	});

	it("opens after an older version has replaced all entries by a snapshot", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1), entry(2, 1)]);
		await store.saveHardState({ term: 1, votedFor: undefined });
		const vote = (await disk.read(`${dir}/vote`)) as Uint8Array;
		await store.installSnapshot(head(9, 1), []);
		await store.close();
		// The older version does not update the segment that this file refers to.
		await disk.writeAtomic(`${dir}/vote`, vote);
		expect((await open(disk)).restored).toMatchObject({ snapshot: { index: 9 }, entries: [] });
	});

	it("notices that the entries after a snapshot are missing, also if it was restarted in between", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1), entry(2, 1)]);
		await store.saveHardState({ term: 1, votedFor: undefined });
		await store.takeSnapshot(head(2, 1), [], () => 0);
		await store.close();
		const again = await open(disk);
		await again.store.append([entry(3, 1)]);
		await again.store.close();
		expect(await reopenAndList(disk)).toBe("1/1 2/1 3/1");
		await disk.remove(`${dir}/${(await disk.list(dir)).findLast((name) => name.startsWith("log-"))}`);
		await expect(open(disk)).rejects.toMatchObject({ code: "LOG_CORRUPT" });
	});

	it("reads a long log without holding up others", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		const count = 150_000;

		// A segment must be able to hold more entries than a function call can take arguments.
		await store.append(Array.from({ length: count }, (_, at) => entry(at + 1, 1, "x")));
		await store.saveHardState({ term: 1, votedFor: undefined });
		await store.close();

		let pauses = 0;
		const read: number[] = [];

		const again = await RaftStore.open({
			disk,
			dir,
			random: fakeRandom(1),
			yieldToEventLoop: async () => {
				pauses++;
			},
			onRead: (entries) => read.push(entries),
		});

		expect(again.restored.entries.at(-1)).toEqual(entry(count, 1, "x"));
		expect(pauses).toBeGreaterThan(count / 5_000);
		expect(read).toEqual([count]);
	});

	it("after a crash holds a prefix of what was appended, and at least what was acknowledged", async () => {
		await fc.assert(
			fc.asyncProperty(fc.integer(), fc.integer({ min: 1, max: 12 }), async (seed, steps) => {
				const random = fakeRandom(seed);
				let crashed = false;
				const disk = new FakeDisk();
				const { store } = await open(disk);
				let kept: Entry[] = [];
				let trying: Entry[] = [];

				for (let step = 1; step <= steps; step++) {
					const from = between(random, Math.max(1, kept.length - 2), kept.length + 1);
					const batch = Array.from({ length: between(random, 1, 4) }, (_, at) =>
						entry(from + at, step, "x".repeat(300)),
					);
					trying = [...kept.slice(0, from - 1), ...batch];
					if (step === steps) {
						// The last append is still running when the power fails.
						void store.append(batch);
						crashed = true;
						break;
					}
					await store.append(batch);
					kept = trying;
				}

				expect(crashed).toBe(true);
				const terms = (entries: readonly Entry[]) => entries.map(({ term }) => term);
				const { restored } = await open(disk.crash(random));
				const after = terms(restored.entries);
				const shared = kept.filter((each, at) => trying[at]?.term === each.term).length;
				const isPrefix = [kept, trying].some((whole) => after.every((term, at) => term === whole[at]?.term));

				expect(isPrefix, `${after} of ${terms(kept)} or ${terms(trying)}`).toBe(true);
				// The entries that the last batch was to replace may be lost, but no earlier ones.
				expect(after.length).toBeGreaterThanOrEqual(Math.min(shared, kept.length));
			}),
		);
	});

	it("a snapshot takes the place of what was compacted; the rest is still there", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1), entry(2, 1)]);
		await store.takeSnapshot(head(2, 1), [Uint8Array.of(1, 2)], () => 2);
		await store.append([entry(3, 1)]);
		await store.takeSnapshot(head(3, 1), [Uint8Array.of(3)], () => 2);
		await store.close();

		const { restored, snapshot } = await open(disk);
		expect(restored.snapshot).toMatchObject({ index: 3, term: 1, configuration, configurationIndex: 1 });
		expect(snapshot?.pieces).toEqual([Uint8Array.of(3)]);
		expect(restored.entries.map(({ index }) => index)).toEqual([3]);
		expect(
			(await disk.list(dir)).filter((name) => name.startsWith("log-") || name.startsWith("snapshot-")),
		).toHaveLength(2);
	});

	it("does not mistake a segment that it is removing for one that was deleted externally", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1), entry(2, 1)]);
		await store.takeSnapshot(head(2, 1), [Uint8Array.of(1)], () => 0);
		await store.append([entry(3, 1)]);

		// The disk has removed the segment, but is slow to confirm it.
		const removed: string[] = [];
		let confirm = () => {};

		const confirmed = new Promise<void>((resolve) => {
			confirm = resolve;
		});

		const remove = disk.remove.bind(disk);
		disk.remove = async (path) => {
			await remove(path);
			if (!path.includes("log-")) return;
			removed.push(path);
			await confirmed;
		};

		const compacting = store.takeSnapshot(head(3, 1), [Uint8Array.of(2)], () => 2);
		while (removed.length === 0) await settle();
		const looked = store.missingFiles();
		await settle();
		confirm();
		await compacting;

		expect(await looked).toEqual([]);
		await store.close();
	});

	it("a snapshot of the leader replaces the log; what a crash leaves of the old log does not count", async () => {
		for (let seed = 1; seed <= 40; seed++) {
			const disk = new FakeDisk();
			const { store } = await open(disk);
			await store.append([entry(1, 1), entry(2, 1)]);
			store.append([entry(3, 1)]).catch(() => undefined);
			await new Promise((resolve) => setImmediate(resolve));
			const installing = store.installSnapshot(head(9, 4), [Uint8Array.of(9)]);
			if (seed % 2 === 0) await installing;
			else await Promise.race([installing, Promise.resolve()]);
			const after = disk.crash(fakeRandom(seed));
			const { restored } = await open(after);
			if (restored.snapshot?.index === 9) expect(restored.entries).toEqual([]);
			else expect(restored.entries.map(({ index }) => index)).toEqual([1, 2, 3]);
			if (seed % 2 === 0) expect(restored.snapshot?.index).toBe(9);
		}
	});

	it.each([
		{ name: "a damaged entry with later ones behind it", path: /log-/, at: 58, code: "LOG_CORRUPT" },
		{ name: "a damaged vote", path: /vote/, at: 5, code: "LOG_CORRUPT" },
		{ name: "another format", path: /raft\.db/, at: 11, code: "LOG_FORMAT_UNKNOWN" },
	])("does not start with $name", async ({ path, at, code }) => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1)]);
		await store.append([entry(2, 1)]);
		await store.close();
		const name = (await disk.list(dir)).find((each) => path.test(each));
		disk.edit(`${dir}/${name}`, (bytes) => bytes.map((byte, offset) => (offset === at ? byte ^ 0xff : byte)));
		await expect(open(disk)).rejects.toMatchObject({ code });
	});

	it.each([
		["a layout of a newer version", new TextEncoder().encode("disco-raft 2\n"), "run the version that wrote it"],
		["Consul's database", new Uint8Array(4096).fill(7), "disco snapshot restore"],
	])("refuses %s, and says what to do", async (_, content, advice) => {
		const disk = new FakeDisk();
		await disk.writeAtomic(`${dir}/raft.db`, content);
		await expect(open(disk)).rejects.toMatchObject({
			code: "LOG_FORMAT_UNKNOWN",
			message: expect.stringContaining(advice),
		});
	});

	it("leaves a log alone that has lost both its vote and its layout file", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1)]);
		await store.close();
		for (const name of ["vote", "raft.db"]) await disk.remove(`${dir}/${name}`);

		const before = await disk.list(dir);
		await expect(open(disk)).rejects.toMatchObject({ code: "LOG_FORMAT_UNKNOWN" });
		expect(await disk.list(dir)).toEqual(before);
	});

	it("does not start without its vote: it could vote twice", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1)]);
		await store.close();
		await disk.remove(`${dir}/vote`);
		await expect(open(disk)).rejects.toMatchObject({ code: "LOG_CORRUPT" });
	});

	it("cuts off a torn end", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		await store.append([entry(1, 1)]);
		await store.append([entry(2, 1), entry(3, 1)]);
		await store.close();
		const name = (await disk.list(dir)).find((each) => each.startsWith("log-"));
		disk.edit(`${dir}/${name}`, (bytes) => bytes.subarray(0, bytes.length - 1).slice());
		expect(await reopenAndList(disk)).toBe("1/1 2/1");
	});

	it("tells when the disk fails", async () => {
		const disk = new FakeDisk();
		const { store } = await open(disk);
		disk.injectErrors(() => new DiscoError("ENOSPC", "no space left on device"));
		await expect(store.append([entry(1, 1)])).rejects.toMatchObject({ code: "ENOSPC" });
		await expect(store.saveHardState({ term: 1, votedFor: "a" })).rejects.toMatchObject({ code: "ENOSPC" });
	});
});
