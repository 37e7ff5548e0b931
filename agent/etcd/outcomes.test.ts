import { describe, expect, it, vi } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { bytes, foreignSnapshot, List } from "../raft/testing/shared-tests.ts";
import { EtcdLog, type KnownLog } from "./index.ts";
import { type Latency, MemoryEtcd } from "./testing/memory-etcd.ts";

const lost = Number.POSITIVE_INFINITY;

/** Creates servers that use an in-memory etcd and simulated time. */
function cluster() {
	const clock = new FakeClock();
	const etcd = new MemoryEtcd(clock);
	const random = fakeRandom(1);

	const server = (id: string, knownLog?: KnownLog) => {
		const machine = new List();
		const journey: { requestMs: number; replyMs: number } = { requestMs: 1, replyMs: 1 };
		const log = new EtcdLog<number>({
			self: { id, address: `${id}:8300` },
			client: etcd.client((): Latency => ({ ...journey })),
			prefix: "disco/dc1/",
			datacenter: "dc1",
			knownLog,
			leaseMs: 2_000,
			snapshotAfterEntries: 5,
			trailingEntries: 0,
			machine,
			clock,
			random,
			logger: silentLogger,
		});

		/** Proposes a text, and returns a function that reports the outcome. */
		const propose = (text: string) => {
			let outcome: unknown = "none";
			log.propose(bytes(text)).then(
				({ index }) => (outcome = index),
				(error: { code: string }) => (outcome = error.code),
			);
			return () => outcome;
		};

		return { log, machine, journey, propose };
	};

	return { clock, etcd, server };
}

/** Starts a leader and one follower. */
async function pair(world = cluster()) {
	const [first, second] = [world.server("s1"), world.server("s2")];
	void first.log.start();
	await world.clock.advanceAsync(1_500);
	void second.log.start();
	await world.clock.advanceAsync(1_500);
	expect(first.log.state().role).toBe("leader");
	return { ...world, first, second };
}

it("a leader whose lease has ended refuses a write, also before its timer fires", async () => {
	const { clock, first } = await pair();
	const late = vi.spyOn(clock, "monotonicMs").mockReturnValue(clock.monotonicMs() + 2_000);
	const outcome = first.propose("a");
	late.mockRestore();

	await clock.advanceAsync(100);
	expect(outcome()).toBe("NO_LEADER");
});

describe("a leader whose batch gets no response", () => {
	it("finds its batch in the log, and acknowledges it once", async () => {
		const { clock, first, second } = await pair();
		first.journey.replyMs = lost;
		const outcome = first.propose("a");
		await clock.advanceAsync(500);
		expect(outcome()).toBe("none");
		expect(second.machine.items).toEqual(["a"]);
		first.journey.replyMs = 1;
		await clock.advanceAsync(1_500);
		expect(outcome()).toBe(2);
		expect(first.machine.items).toEqual(["a"]);
	});

	it("reports that a write was refused if it never reached etcd and another server leads", async () => {
		const { clock, first, second } = await pair();
		first.journey.requestMs = lost;
		const outcome = first.propose("a");
		await clock.advanceAsync(5_000);
		expect(first.log.state().role).toBe("follower");
		expect(second.log.state().role).toBe("leader");
		first.journey.requestMs = 1;
		await clock.advanceAsync(5_000);
		expect(outcome()).toBe("NO_LEADER");
		expect(second.machine.items).toEqual([]);
	});

	it("reports an unknown outcome after 10 s, even if etcd never responds", async () => {
		const { clock, first } = await pair();
		first.journey.requestMs = lost;
		const outcome = first.propose("a");
		await clock.advanceAsync(12_000);
		expect(outcome()).toBe("LEADERSHIP_LOST");
	});

	it("reports an unknown outcome if a snapshot has replaced the batch", async () => {
		const { clock, first, second } = await pair();
		first.journey.replyMs = lost;
		const outcome = first.propose("a");
		await clock.advanceAsync(4_000);
		expect(second.log.state().role).toBe("leader");

		for (let at = 0; at < 12; at++) {
			second.propose(String(at));
			await clock.advanceAsync(50);
		}

		await clock.advanceAsync(1_500);
		expect(second.log.state().snapshotIndex).toBeGreaterThan(5);
		first.journey.replyMs = 1;
		await clock.advanceAsync(5_000);
		expect(outcome()).toBe("LEADERSHIP_LOST");
		expect(first.machine.items).toEqual(second.machine.items);
	});
});

describe("a leader", () => {
	it("stops leading 250 ms before another server can lead", async () => {
		const { clock, first, second } = await pair();
		const isLeader = ({ log }: typeof first) => log.state().role === "leader";
		first.journey.requestMs = lost;
		while (isLeader(first)) await clock.advanceAsync(10);
		const endMs = clock.monotonicMs();
		while (!isLeader(second)) await clock.advanceAsync(10);
		expect(clock.monotonicMs() - endMs).toBeGreaterThanOrEqual(250);
	});

	it("stops leading when all of etcd is away, and continues when it returns", async () => {
		const { clock, etcd, first, second } = await pair();
		const { term } = first.log.state();
		const restart = etcd.stop();
		await clock.advanceAsync(1_200);
		expect(first.log.state().role).toBe("leader");
		await clock.advanceAsync(900);
		expect(first.log.state().role).toBe("follower");
		restart();
		await clock.advanceAsync(1_500);
		expect(first.log.state()).toMatchObject({ role: "leader", term });
		expect(second.log.leader()).toMatchObject({ id: "s1" });
	});
});

describe("etcd restored from a backup", () => {
	it("leads to the older state, whose next snapshot is due as usual", async () => {
		const { clock, etcd, first, second } = await pair();
		first.propose("a");
		await clock.advanceAsync(100);

		const restoreBackup = etcd.backup();
		const restored = first.log.restore(foreignSnapshot('["x"]', 500));
		await clock.advanceAsync(1_000);
		expect(await restored).toBe(501);
		expect(second.machine.items).toEqual(["x"]);

		restoreBackup();
		await clock.advanceAsync(5_000);
		expect([first.machine.items, second.machine.items]).toEqual([["a"], ["a"]]);

		const leader = first.log.state().role === "leader" ? first : second;
		for (const text of ["b", "c"]) {
			leader.propose(text);
			await clock.advanceAsync(1_500);
		}
		expect(leader.log.state()).toMatchObject({ role: "leader", appliedIndex: 4, snapshotIndex: 0 });

		leader.propose("d");
		leader.propose("e");
		await clock.advanceAsync(1_500);
		expect(leader.log.state()).toMatchObject({ appliedIndex: 6, snapshotIndex: 6 });
	});
});

describe("a log that lacks a batch", () => {
	it("is refused by servers that need the batch, until the leader has written a snapshot", async () => {
		const { clock, etcd, server, first, second } = await pair();
		for (const text of ["a", "b", "c"]) {
			first.propose(text);
			await clock.advanceAsync(50);
		}

		etcd.damage("disco/dc1/log/0000000000000003");
		const late = server("s3");
		const started = expect(late.log.start()).rejects.toMatchObject({ code: "LOG_CORRUPT" });
		await clock.advanceAsync(100);
		await started;
		expect(late.machine.items).toEqual(["a"]);

		for (const text of ["d", "e", "f"]) first.propose(text);
		await clock.advanceAsync(1_500);
		const again = server("s3");
		void again.log.start();
		await clock.advanceAsync(1_500);
		expect(again.machine.items).toEqual(["a", "b", "c", "d", "e", "f"]);
		expect(second.machine.items).toEqual(again.machine.items);
	});
});

describe("a log that was deleted from etcd", () => {
	const put = (key: string, value: Uint8Array) => ({ type: "put", key: `disco/dc1/${key}`, value }) as const;
	const deleteAll = { type: "delete", key: "disco/dc1/", rangeEnd: "disco/dc10" } as const;
	/** Creates a log as versions up to 0.9.0 do. */
	const createWithoutId = [
		put("format", bytes('{"layout":1,"datacenter":"dc1"}')),
		put("head", bytes("1 0000000000000000")),
	];

	/** Starts two servers that have the entry `a`, in a log with or without an ID. */
	async function pairWithEntry(hasId = true) {
		const world = cluster();
		if (!hasId) world.etcd.transact({ success: createWithoutId });
		const started = await pair(world);
		started.first.propose("a");
		await world.clock.advanceAsync(100);

		const { first, second } = started;
		const expectKeptWithoutLeader = () => {
			for (const { log, machine } of [first, second]) {
				expect(log.state()).toMatchObject({ role: "follower", knownLeader: false });
				expect(machine.items).toEqual(["a"]);
			}
		};
		return { ...started, expectKeptWithoutLeader };
	}

	it("is not replaced while a server with the state runs, and a fresh start works after that", async () => {
		const { clock, etcd, server, first, second, expectKeptWithoutLeader } = await pairWithEntry();
		etcd.transact({ success: [deleteAll] });
		await clock.advanceAsync(1_500);

		const third = server("s3");
		void third.log.start();
		await clock.advanceAsync(20_000);
		expectKeptWithoutLeader();
		expect(third.log.state().role).toBe("stopped");

		for (const { log } of [first, second]) void log.close();
		await clock.advanceAsync(10_000);
		third.propose("b");
		await clock.advanceAsync(100);
		expect(third.machine.items).toEqual(["b"]);
	});

	it.each([
		{ creator: "this version", hasId: true },
		{ creator: "this version", hasId: false },
		{ creator: "0.9.0", hasId: true },
		{ creator: "0.9.0", hasId: false },
	])(
		"stays in the running servers if $creator has been faster (old log has an ID: $hasId)",
		async ({ creator, hasId }) => {
			const { clock, etcd, server, first, second, expectKeptWithoutLeader } = await pairWithEntry(hasId);
			const restoreBackup = etcd.backup();
			for (const { journey } of [first, second]) journey.requestMs = lost;
			etcd.transact({ success: [deleteAll] });
			if (creator === "0.9.0") etcd.transact({ success: createWithoutId });

			const third = server("s3");
			void third.log.start();
			await clock.advanceAsync(1_500);
			for (const text of ["x", "y"]) third.propose(text);
			for (const { journey } of [first, second]) journey.requestMs = 1;
			await clock.advanceAsync(10_000);
			expectKeptWithoutLeader();
			expect(third.machine.items).toEqual(["x", "y"]);

			// They do not take over the other log, and continue when theirs is back.
			void third.log.close();
			await clock.advanceAsync(10_000);
			expectKeptWithoutLeader();

			restoreBackup();
			etcd.damage("disco/dc1/leader");
			await clock.advanceAsync(5_000);
			for (const each of [first, second]) each.propose("b");
			await clock.advanceAsync(1_500);
			for (const { machine } of [first, second]) expect(machine.items).toEqual(["a", "b"]);
		},
	);

	it.each([true, false])(
		"keeps a restarted server from starting with no log or another one (ID: %s)",
		async (hasId) => {
			const { clock, etcd, server, first, second } = await pairWithEntry(hasId);
			const restart = async () => {
				const { log, machine } = server("s1", { id: first.log.logId, path: "etcd-log" });
				const outcome = log.start().then(() => machine.items, errorCode);
				await clock.advanceAsync(100);
				void log.close();
				return outcome;
			};

			for (const { log } of [first, second]) void log.close();
			expect(await restart()).toEqual(["a"]);

			etcd.transact({ success: [deleteAll] });
			expect(await restart()).toBe("LOG_MISSING");
			expect(etcd.keys()).not.toContain("disco/dc1/format");

			etcd.transact({ success: createWithoutId });
			expect(await restart()).toBe("LOG_MISSING");
		},
	);

	it("stays in a server that is behind if only the batches were deleted", async () => {
		const { clock, etcd, first, second } = await pairWithEntry();
		etcd.losesEvents = true;
		second.journey.requestMs = lost;
		first.propose("b");
		await clock.advanceAsync(100);

		etcd.transact({ success: [{ type: "delete", key: "disco/dc1/log/", rangeEnd: "disco/dc1/log0" }] });
		second.journey.requestMs = 1;
		await clock.advanceAsync(5_000);
		expect([first.machine.items, second.machine.items]).toEqual([["a", "b"], ["a"]]);
	});
});

describe("a leader without space in etcd", () => {
	it("refuses writes and continues to lead", async () => {
		const { clock, etcd, first } = await pair();
		etcd.hasNoSpace = true;
		const outcome = first.propose("a");
		await clock.advanceAsync(10_000);
		expect(outcome()).toBe("LOG_UNAVAILABLE");
		const restored = expect(first.log.restore(foreignSnapshot('["x"]', 5))).rejects.toThrow("etcdctl alarm disarm");
		await clock.advanceAsync(100);
		await restored;
		expect(first.log.state().role).toBe("leader");
		etcd.hasNoSpace = false;
		const later = first.propose("b");
		await clock.advanceAsync(100);
		expect(later()).toBe(2);
	});
});
