import { describe, expect, it, vi } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { bytes, foreignSnapshot, List } from "../raft/testing/shared-tests.ts";
import { EtcdLog } from "./index.ts";
import { type Latency, MemoryEtcd } from "./testing/memory-etcd.ts";

const lost = Number.POSITIVE_INFINITY;

/** Creates servers that use an in-memory etcd and simulated time. */
function cluster() {
	const clock = new FakeClock();
	const etcd = new MemoryEtcd(clock);
	const random = fakeRandom(1);

	const server = (id: string) => {
		const machine = new List();
		const journey: { requestMs: number; replyMs: number } = { requestMs: 1, replyMs: 1 };
		const log = new EtcdLog<number>({
			self: { id, address: `${id}:8300` },
			client: etcd.client((): Latency => ({ ...journey })),
			prefix: "disco/dc1/",
			datacenter: "dc1",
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
async function pair() {
	const world = cluster();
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
	it("has no leader until a server is started again, which begins an empty one", async () => {
		const { clock, etcd, server, first, second } = await pair();
		first.propose("a");
		await clock.advanceAsync(100);
		await Promise.all([
			etcd.client().transact({ success: [{ type: "delete", key: "disco/dc1/", rangeEnd: "disco/dc10" }] }),
			clock.advanceAsync(10_000),
		]);

		for (const { log } of [first, second]) {
			expect(log.state()).toMatchObject({ role: "follower", knownLeader: false });
			expect(log.leader()).toBeUndefined();
		}

		const third = server("s3");
		void third.log.start();
		await clock.advanceAsync(5_000);

		const leader = [first, second, third].find(({ log }) => log.state().role === "leader");
		const outcome = leader?.propose("b");
		await clock.advanceAsync(1_500);
		expect(outcome?.()).toBe(2);
		expect([first, second, third].map(({ machine }) => machine.items)).toEqual([["b"], ["b"], ["b"]]);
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
