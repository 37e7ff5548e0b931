import { expect, it } from "vitest";
import { FakeClock, FakeDisk, fakeRandom, settle } from "../../lib/env/testing/index.ts";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import { RaftLog, type RaftTransport } from "./index.ts";

const timings = {
	heartbeatTimeoutMs: 1000,
	electionTimeoutMs: 1000,
	leaderLeaseTimeoutMs: 500,
	commitTimeoutMs: 50,
	callTimeoutMs: 10_000,
};
const command = (text: string) => new TextEncoder().encode(text);

/** Starts servers that share one clock, and returns them once a leader is elected. */
async function cluster(ids: readonly string[]) {
	const clock = new FakeClock();
	const logs = new Map<string, RaftLog<string>>();

	const transport: RaftTransport = {
		call: async (call) => {
			const to = logs.get(call.to.id);
			if (to === undefined) throw new DiscoError("CONNECTION_REFUSED", "not started");
			return to.handle(call.request);
		},
	};

	const changes: string[] = [];
	const start = async (id: string, disk: FakeDisk) => {
		const applied: string[] = [];
		const log = new RaftLog<string>({
			clock,
			disk,
			transport,
			timings,
			dir: "raft",
			random: fakeRandom(id.charCodeAt(0)),
			self: { id, address: `${id}:1` },
			machine: {
				apply: (_, bytes) => {
					const text = new TextDecoder().decode(bytes);
					applied.push(text);
					return text;
				},
				snapshot: () => [],
				restore: async () => undefined,
			},
			onDiskFull: (isFull) => void changes.push(`${id} ${isFull ? "full" : "free"}`),
		});

		await log.start();
		logs.set(id, log);
		return { id, disk, log, applied };
	};

	const servers = await Promise.all(ids.map((id) => start(id, new FakeDisk())));
	for (const { log } of servers) log.bootstrap({ servers: ids.map((id) => ({ id, address: `${id}:1`, voter: true })) });

	const leader = async () => {
		for (let tries = 0; tries < 100; tries++) {
			await clock.advanceAsync(100);
			const found = servers.find(({ log }) => log.state().role === "leader");
			if (found !== undefined) return found;
		}
		throw new Error("no leader");
	};

	return { clock, servers, leader, changes, start };
}

it("a single server with a full disk refuses writes with the reason, and accepts them again when there is space", async () => {
	const { clock, leader, changes, start } = await cluster(["a"]);
	const { disk, log } = await leader();
	// Part of the entry still fits.
	disk.sizeBytesMax = disk.sizeBytes + 10;
	const waiting = log.propose(command("first"));
	waiting.catch(() => undefined);
	await settle();
	expect(changes).toEqual(["a full"]);
	await expect(log.propose(command("refused"))).rejects.toMatchObject({
		code: "LOG_UNAVAILABLE",
		message: expect.stringMatching(/no space left on the disk for raft/),
	});
	await clock.advanceAsync(1_500);
	await expect(waiting).rejects.toMatchObject({ code: "LOG_FULL" });

	disk.sizeBytesMax = Number.POSITIVE_INFINITY;
	await clock.advanceAsync(1_500);
	expect(changes).toEqual(["a full", "a free"]);
	const second = log.propose(command("second"));
	await clock.advanceAsync(100);
	expect((await second).result).toBe("second");
	await log.close();

	const again = await start("a", disk);
	await clock.advanceAsync(3_000);
	expect(again.applied).toEqual(["first", "second"]);
});

it("a leader with a full disk hands over to a server that has space", async () => {
	const { clock, leader } = await cluster(["a", "b", "c"]);
	const first = await leader();
	first.disk.sizeBytesMax = first.disk.sizeBytes;

	const write = first.log.propose(command("stored by the others"));
	await clock.advanceAsync(500);
	expect((await write).result).toBe("stored by the others");

	await clock.advanceAsync(3_000);
	const second = await leader();
	expect(second.id).not.toBe(first.id);

	const next = second.log.propose(command("next"));
	await clock.advanceAsync(500);
	expect((await next).result).toBe("next");

	first.disk.sizeBytesMax = Number.POSITIVE_INFINITY;
	await clock.advanceAsync(15_000);
	expect(first.applied).toEqual(["stored by the others", "next"]);
});

it("a server writes deleted files again when a full disk has space, though more was committed in the meantime", async () => {
	const { clock, leader } = await cluster(["a", "b", "c"]);
	const { disk, log, applied } = await leader();
	await disk.remove("raft/raft.db");
	disk.sizeBytesMax = disk.sizeBytes;
	expect(await log.restoreFiles()).toEqual(["raft.db"]);

	// The others store the write, but this server cannot apply it yet, so it transfers its leadership.
	const outcome = log.propose(command("stored by the others")).catch(errorCode);
	await clock.advanceAsync(3_000);
	expect(await outcome).toBe("LEADERSHIP_LOST");

	disk.sizeBytesMax = Number.POSITIVE_INFINITY;
	await clock.advanceAsync(15_000);
	expect(applied).toEqual(["stored by the others"]);
	expect(await log.restoreFiles()).toEqual([]);
	expect(await disk.read("raft/raft.db")).toBeDefined();
});

it("a closing server does not wait for space", async () => {
	const { leader } = await cluster(["a"]);
	const { disk, log } = await leader();
	disk.sizeBytesMax = 0;
	log.propose(command("never")).catch(() => undefined);
	await settle();
	await log.close();
	expect(log.state().role).toBe("stopped");
});
