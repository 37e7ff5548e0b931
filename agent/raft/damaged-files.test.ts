import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import { FakeDisk, fakeRandom } from "../../lib/env/testing/index.ts";
import type { Configuration, Entry } from "./core/index.ts";
import { RaftStore, type SnapshotHead } from "./raft-store.ts";
import { recoverPeers } from "./recover-peers.ts";
import { receiveState } from "./state-stream.ts";
import { readStoredServers } from "./stored-servers.ts";

const dir = "raft";
const server = (id: string) => ({ id, address: `${id}:1`, voter: true });
const alone: Configuration = { servers: [server("a")] };
const three: Configuration = { servers: [server("a"), server("b"), server("c")] };

const damages: readonly (readonly [string, (bytes: Uint8Array) => Uint8Array])[] = [
	["empty", () => new Uint8Array()],
	["full of zero bytes", (bytes) => new Uint8Array(bytes.length)],
];

/**
 * Stores entries 1 to 6 and a snapshot of the first four. With `isCompacted`, the snapshot covers all six, and the log
 * has only the last two.
 */
async function stored(configuration: Configuration, isCompacted = false): Promise<FakeDisk> {
	const disk = new FakeDisk();
	const { store } = await RaftStore.open({ disk, dir, random: fakeRandom(1) });
	const none = new Uint8Array();
	const command = (index: number): Entry => ({ index, term: 2, type: "command", data: Uint8Array.of(index) });
	await store.saveHardState({ term: 7, votedFor: "b" });
	await store.append([{ index: 1, term: 2, type: "configuration", data: none, configuration }, command(2)]);
	await store.append([command(3), command(4)]);

	const head = (index: number): SnapshotHead => {
		return { index, term: 2, configuration, configurationIndex: 1, indexOffset: 0 };
	};

	await store.takeSnapshot(head(4), [Uint8Array.of(1)], () => 0);
	await store.append([command(5), command(6)]);
	if (isCompacted) await store.takeSnapshot(head(6), [Uint8Array.of(1)], () => 4);
	await store.close();

	return disk;
}

async function open(disk: FakeDisk) {
	const repaired: string[] = [];
	const onRepaired = (text: string) => void repaired.push(text);
	const { store, restored } = await RaftStore.open({ disk, dir, random: fakeRandom(1), onRepaired });
	await store.close();
	return { restored, repaired };
}

describe.each(damages)("a file that is %s", (_, damage) => {
	const damaged = async (name: RegExp, configuration: Configuration, isCompacted?: boolean) => {
		const disk = await stored(configuration, isCompacted);
		const found = (await disk.list(dir)).find((each) => name.test(each));
		disk.edit(`${dir}/${found}`, damage);
		return disk;
	};

	it("vote: the only server begins a term that it never used", async () => {
		const { restored, repaired } = await open(await damaged(/^vote$/, alone));
		expect(restored.hardState.votedFor).toBeUndefined();
		expect(restored.hardState.term).toBeGreaterThan(7);
		expect(repaired).toEqual([expect.stringContaining("raft/vote")]);
	});

	it("vote: one of several servers does not start, and the error says how it comes back", async () => {
		await expect(open(await damaged(/^vote$/, three))).rejects.toThrow(/raft\/vote.*vote twice.*remove-peer/);
	});

	it("raft.db: the other files tell the layout", async () => {
		const disk = await damaged(/^raft\.db$/, three);
		expect((await open(disk)).restored.entries.at(-1)?.index).toBe(6);
		expect(new TextDecoder().decode(await disk.read(`${dir}/raft.db`))).toBe("disco-raft 1\n");
	});

	it("snapshot: the log takes its place while it has all entries", async () => {
		const disk = await damaged(/^snapshot-/, three);
		const { restored, repaired } = await open(disk);
		expect(restored.snapshot).toBeUndefined();
		expect(restored.entries.map(({ index }) => index)).toEqual([1, 2, 3, 4, 5, 6]);
		expect(repaired).toEqual([expect.stringMatching(/snapshot-0+4 is damaged/)]);
		expect((await disk.list(dir)).some((name) => /^snapshot-0+4\.damaged$/.test(name))).toBe(true);
		expect((await open(disk)).repaired).toEqual([]);
	});

	it("snapshot: without its entries the server does not start, and the file is named and kept", async () => {
		const disk = await damaged(/^snapshot-/, three, true);
		await expect(open(disk)).rejects.toThrow(/raft\/snapshot-0+6/);
		expect((await disk.list(dir)).some((name) => /^snapshot-0+6$/.test(name))).toBe(true);
	});

	it("peers.info does not matter", async () => {
		expect((await open(await damaged(/^peers\.info$/, three))).repaired).toEqual([]);
	});
});

it("the log tells the servers, wherever they are written", async () => {
	const options = { dir, random: fakeRandom(1), onRepaired: () => undefined };
	expect(await readStoredServers({ ...options, disk: await stored(three) })).toEqual(three.servers);
	expect(await readStoredServers({ ...options, disk: await stored(alone, true) })).toEqual(alone.servers);
	expect(await readStoredServers({ ...options, disk: new FakeDisk() })).toEqual([]);
});

it("a snapshot under another snapshot's name is not used", async () => {
	const disk = await stored(alone, true);
	const name = (await disk.list(dir)).find((each) => each.includes("snap")) ?? "";
	await disk.rename(`${dir}/${name}`, `${dir}/${name.replace("6", "9")}`);
	await expect(open(disk)).rejects.toThrow("differs from the index in the file name");
});

it.each([
	["{}", "not a list"],
	['[{"id": "a", "address": "a:1", "non_voter": "false"}]', "as true or false"],
	['[{"id": "a", "address": "a:1"}]', "no log to recover"],
])("peers.json with %s does not recover an empty server", async (text, reason) => {
	const options = { dir, disk: { read: async () => Buffer.from(text) } } as never;
	const opened = { restored: { entries: [] } } as never;
	await expect(recoverPeers(options, opened, async () => opened)).rejects.toThrow(reason);
});

it("a leader's snapshot that ends early does not become an empty state", async () => {
	await expect(receiveState(Readable.from([new Uint8Array(7)]))).rejects.toThrow("truncated");
});
