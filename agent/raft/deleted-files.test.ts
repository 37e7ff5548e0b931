import { afterEach, expect, it } from "vitest";
import { FakeClock, FakeDisk, fakeRandom } from "../../lib/env/testing/index.ts";
import { RaftLog } from "./index.ts";

const encoder = new TextEncoder();
const timings = {
	heartbeatTimeoutMs: 1_000,
	electionTimeoutMs: 1_000,
	leaderLeaseTimeoutMs: 500,
	commitTimeoutMs: 50,
	callTimeoutMs: 10_000,
};
const clock = new FakeClock();
const opened: RaftLog<string>[] = [];
afterEach(async () => {
	await Promise.all(opened.splice(0).map((log) => log.close()));
});

/** Starts the only server of a cluster on a disk. Its state is the list of all commands. */
async function start(disk: FakeDisk) {
	let state: string[] = [];
	const log = new RaftLog<string>({
		self: { id: "a", address: "a:8300" },
		clock,
		disk,
		dir: "raft",
		random: fakeRandom(1),
		timings,
		transport: { call: () => Promise.reject(new Error("there is no other server")) },
		snapshotAfterEntries: 20,
		trailingEntries: 3,
		machine: {
			apply: (_, command) => {
				state.push(new TextDecoder().decode(command));
				return "";
			},
			snapshot: () => [encoder.encode(JSON.stringify(state))],
			restore: async (pieces) => {
				let text = "";
				for await (const piece of pieces) text += new TextDecoder().decode(piece);
				state = JSON.parse(text);
			},
		},
	});

	opened.push(log);
	await log.start();
	log.bootstrap({ servers: [{ id: "a", address: "a:8300", voter: true }] });
	while (log.state().role !== "leader") await clock.advanceAsync(100);

	return {
		log,
		state: () => state,
		write: async (count: number) => {
			for (let at = 0; at < count; at++) await log.propose(encoder.encode(`${state.length}`));
		},
	};
}

const numbers = (count: number) => Array.from({ length: count }, (_, at) => String(at));

it.each([5, 60])("does not start without the newest of its segments, after %i writes", async (count) => {
	const disk = new FakeDisk();
	const { log, write } = await start(disk);
	await write(count);
	await clock.advanceAsync(100);
	await write(3);
	await log.close();

	const newest = (await disk.list("raft")).findLast((name) => name.startsWith("log-"));
	await disk.remove(`raft/${newest}`);
	await expect(start(disk)).rejects.toMatchObject({
		code: "LOG_CORRUPT",
		message: expect.stringContaining(`raft/${newest} is missing`),
	});

	// Apply the remedy that the error message suggests for a single server.
	await disk.remove("raft/vote");
	expect((await start(disk)).state().length).toBeLessThan(count + 3);
});

it("starts without the file that names the layout", async () => {
	const disk = new FakeDisk();
	const { log, write } = await start(disk);
	await write(5);
	await log.close();
	await disk.remove("raft/raft.db");
	expect((await start(disk)).state()).toEqual(numbers(5));
});

it.each(["everything", "vote", "raft.db", "log-", "snapshot-"])(
	"writes the folder again after %s was deleted while it runs",
	async (deleted) => {
		const disk = new FakeDisk();
		const { log, write } = await start(disk);
		await write(50);
		await clock.advanceAsync(100);
		expect(await log.restoreFiles()).toEqual([]);

		const gone = (await disk.list("raft")).filter((name) => deleted === "everything" || name.startsWith(deleted));
		for (const name of gone) await disk.remove(`raft/${name}`);
		await write(3);
		expect(await log.restoreFiles()).toEqual(expect.arrayContaining(gone.filter((name) => name !== "peers.info")));

		await clock.advanceAsync(100);
		await write(4);
		expect(await log.restoreFiles()).toEqual([]);

		await log.close();
		expect((await start(disk)).state()).toEqual(numbers(57));
	},
);
