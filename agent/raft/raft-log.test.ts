import { describe, expect, it } from "vitest";
import { type DiskOperation, FakeClock, FakeDisk, fakeRandom, settle } from "../../lib/env/testing/index.ts";
import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import {
	countRecoveries,
	RaftLog,
	type RaftLogOptions,
	type RaftTransport,
	type StateMachine,
	writeHardState,
} from "./index.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const timings = {
	heartbeatTimeoutMs: 1000,
	electionTimeoutMs: 1000,
	leaderLeaseTimeoutMs: 500,
	commitTimeoutMs: 50,
	callTimeoutMs: 10_000,
};

class Recorder implements StateMachine<string> {
	applied: [number, string][] = [];

	apply(index: number, command: Uint8Array): string {
		const text = new TextDecoder().decode(command);
		this.applied.push([index, text]);
		return `did ${text}`;
	}

	snapshot(): Iterable<Uint8Array> {
		return [bytes(JSON.stringify(this.applied))];
	}

	async restore(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> {
		let whole = "";
		for await (const piece of pieces) whole += new TextDecoder().decode(piece);
		try {
			this.applied = JSON.parse(whole);
		} catch {
			throw new DiscoError("SNAPSHOT_INVALID", "it is no JSON");
		}
	}
}

class Servers {
	readonly clock = new FakeClock();
	readonly disks = new Map<string, FakeDisk>();
	readonly logs = new Map<string, RaftLog<string>>();
	readonly machines = new Map<string, Recorder>();
	readonly down = new Set<string>();

	get transport(): RaftTransport {
		return {
			call: async (call, state) => {
				const to = this.logs.get(call.to.id);
				if (to === undefined || this.down.has(call.to.id)) throw new DiscoError("CONNECTION_REFUSED", "down");
				async function* stream() {
					yield* state?.pieces ?? [];
				}
				return to.handle(call.request, state === undefined ? undefined : stream());
			},
		};
	}

	async start(id: string, more: Partial<RaftLogOptions<string>> = {}): Promise<RaftLog<string>> {
		const machine = new Recorder();
		const disk = this.disks.get(id) ?? new FakeDisk();
		this.disks.set(id, disk);

		const log = new RaftLog({
			self: { id, address: `${id}:8300` },
			clock: this.clock,
			disk,
			dir: "raft",
			random: fakeRandom(id.charCodeAt(0)),
			machine,
			transport: this.transport,
			timings,
			...more,
		});

		await log.start();
		this.machines.set(id, machine);
		this.logs.set(id, log);

		return log;
	}

	async cluster(ids: readonly string[], more: Partial<RaftLogOptions<string>> = {}): Promise<RaftLog<string>> {
		for (const id of ids) await this.start(id, more);
		const servers = ids.map((id) => ({ id, address: `${id}:8300`, voter: true }));
		for (const id of ids) this.logs.get(id)?.bootstrap({ servers });
		return this.leader();
	}

	/** Stops all servers, and starts those in `ids` with a `peers.json` that lists `listed`. */
	async recover(ids: readonly string[], listed: readonly string[]): Promise<void> {
		for (const log of this.logs.values()) await log.close();
		this.logs.clear();

		const peers = listed.map((id) => ({ id, address: `${id}:8300` }));
		for (const id of ids) {
			await this.disks.get(id)?.writeAtomic("raft/peers.json", bytes(JSON.stringify(peers)));
			await this.start(id);
		}
	}

	texts(id: string): readonly string[] | undefined {
		return this.machines.get(id)?.applied.map(([, text]) => text);
	}

	async leader(): Promise<RaftLog<string>> {
		for (let tries = 0; tries < 100; tries++) {
			await this.clock.advanceAsync(100);
			for (const [id, log] of this.logs) if (!this.down.has(id) && log.state().role === "leader") return log;
		}
		throw new Error("no leader");
	}

	/** Advances the simulated time until the promise is settled. */
	async during<Value>(promise: Promise<Value>): Promise<Value> {
		let done = false;
		const settled = promise.finally(() => {
			done = true;
		});
		settled.catch(() => undefined);
		for (let tries = 0; tries < 200 && !done; tries++) await this.clock.advanceAsync(50);
		return settled;
	}
}

/** A state machine that a recovery changes without a log entry, as it changes the state of a secure cluster. */
class RecoveryRecorder extends Recorder {
	serversReplaced(index: number, serverIds: readonly string[]): void {
		this.applied.push([index, `only ${serverIds.join(", ")}`]);
	}
}

describe("the log of several servers", () => {
	it("applies in order, returns the index and the result, and replicates to followers", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		const replies = await servers.during(Promise.all(["x", "y"].map((each) => leader.propose(bytes(each)))));
		expect(replies.map(({ result }) => result)).toEqual(["did x", "did y"]);
		expect(await servers.during(leader.barrier())).toBe(5);

		await servers.during(leader.verifyLeader());
		await servers.clock.advanceAsync(100);

		for (const [id, machine] of servers.machines) {
			expect(machine.applied, id).toEqual([
				[3, "x"],
				[4, "y"],
			]);
		}

		expect(leader.state()).toMatchObject({ role: "leader", knownLeader: true, lastContactMs: 0, pendingCount: 0 });
		const follower = [...servers.logs.values()].find((log) => log !== leader);
		expect(follower?.state()).toMatchObject({ role: "follower", knownLeader: true, appliedIndex: 5 });
		expect(follower?.state().lastContactMs).toBeLessThan(200);
		await expect(follower?.propose(bytes("z"))).rejects.toMatchObject({ code: "NO_LEADER", retryable: true });
		await expect(follower?.verifyLeader()).rejects.toMatchObject({ code: "NO_LEADER" });
	});

	it("one server alone leads and remembers", async () => {
		const servers = new Servers();
		const log = await servers.cluster(["a"]);
		await servers.during(log.propose(bytes("x")));
		await log.close();
		await expect(log.propose(bytes("y"))).rejects.toMatchObject({ code: "LOG_CLOSED" });
		await servers.start("a");
		const again = await servers.leader();
		expect(again.state().term).toBe(3);
		expect(servers.machines.get("a")?.applied).toEqual([[3, "x"]]);
		expect(again.bootstrap({ servers: [{ id: "z", address: "z:1", voter: true }] })).toBe(false);
	});

	it("a single server becomes the leader immediately, even after a restart, because it has no peers to wait for", async () => {
		const servers = new Servers();
		const log = await servers.start("a");
		log.bootstrap({ servers: [{ id: "a", address: "a:8300", voter: true }] });
		await settle();
		expect(log.state().role).toBe("leader");
		await log.close();
		const again = await servers.start("a");
		await settle();
		expect(again.state()).toMatchObject({ role: "leader", term: 3 });
		expect(servers.clock.monotonicMs()).toBe(0);
	});

	it("one server alone is joined by others, which get everything; a snapshot that fails on the way is tried again", async () => {
		const servers = new Servers();
		const problems: unknown[] = [];
		const leader = await servers.cluster(["a"], { onSnapshotFailed: (error) => problems.push(error) });
		for (let count = 0; count < 1_000; count++) void leader.propose(bytes(`${count}`));
		await servers.during(leader.barrier());

		// The first entries are no longer in memory, and no snapshot was due.
		expect(leader.termAt(3)).toBeUndefined();
		expect(leader.state().snapshotIndex).toBe(0);

		let failuresLeft = 1;
		servers.disks
			.get("a")
			?.injectErrors((tried) => (tried === "rename" && failuresLeft-- > 0 ? new DiscoError("EIO", "EIO") : undefined));
		await servers.start("b");
		await servers.during(leader.changeConfiguration({ kind: "add-non-voter", id: "b", address: "b:8300" }));
		await servers.during(leader.propose(bytes("joined")));
		await servers.clock.advanceAsync(8_000);

		expect(problems).toHaveLength(1);
		expect(servers.machines.get("b")?.applied).toEqual(servers.machines.get("a")?.applied);
		await servers.during(leader.changeConfiguration({ kind: "add-voter", id: "b", address: "b:8300" }));
		await servers.during(leader.transferLeadership("b"));
		await servers.during((await servers.leader()).changeConfiguration({ kind: "remove", id: "a" }));
		await servers.clock.advanceAsync(5_000);

		const rest = servers.logs.get("b");
		expect(rest?.cluster().configuration.servers.map(({ id }) => id)).toEqual(["b"]);
		await servers.during(rest?.propose(bytes("alone again")) ?? Promise.reject());
		expect(servers.machines.get("b")?.applied).toHaveLength(1_002);
	});

	it("what a server that was alone has forgotten is on its disk", async () => {
		const servers = new Servers();
		const log = await servers.cluster(["a"], { snapshotAfterEntries: 700, trailingEntries: 2_000 });
		for (let count = 0; count < 1_000; count++) await servers.during(log.propose(bytes(`${count}`)));
		expect(log.state().snapshotIndex).toBe(700);
		await log.close();
		await servers.start("a");
		await settle();
		expect(servers.machines.get("a")?.applied.map(([, text]) => Number(text))).toEqual(
			Array.from({ length: 1_000 }, (_, at) => at),
		);
	});

	it("a single server never follows: it rejects the leader of another cluster and stays unchanged", async () => {
		const servers = new Servers();
		const log = await servers.cluster(["a"]);
		await servers.during(log.propose(bytes("x")));

		const from = { id: "z", address: "z:8300" };
		const entries = [{ index: 2, term: 9, type: "command", data: bytes("foreign") }] as const;
		const previous = { index: 1, term: 1 };
		const asked = log.handle({ kind: "append", term: 9, from, previous, entries, commitIndex: 2 });
		expect(await servers.during(asked)).toMatchObject({ success: false, term: 2 });

		const configuration = { servers: [{ ...from, voter: true }] };
		const snapshot = { index: 100, term: 9, configuration, configurationIndex: 1 };
		const sent = log.handle({ kind: "snapshot", term: 9, from, snapshot });
		expect(await servers.during(sent)).toMatchObject({ success: false, term: 2 });
		expect(log.state()).toMatchObject({ role: "leader", term: 2 });

		await servers.during(log.propose(bytes("y")));
		expect(servers.machines.get("a")?.applied.map(([, text]) => text)).toEqual(["x", "y"]);
	});

	it("a leader whose snapshot is damaged takes a new one for a server that needs it", async () => {
		const servers = new Servers();
		const repaired: string[] = [];
		const settings = {
			snapshotAfterEntries: 4,
			trailingEntries: 0,
			onRepaired: (text: string) => void repaired.push(text),
		};
		const leader = await servers.cluster(["a", "b", "c"], settings);

		for (let at = 0; at < 5; at++) await servers.during(leader.propose(bytes(`${at}`)));
		await servers.clock.advanceAsync(100);
		const [id = ""] = [...servers.logs].find(([, log]) => log === leader) ?? [];
		const disk = servers.disks.get(id);
		const path = disk?.paths.find((each) => each.includes("/snapshot-")) ?? "";
		disk?.edit(path, (content) => content.map((byte, at) => (at === 60 ? byte ^ 1 : byte)));
		await servers.start("d", settings);
		await servers.during(leader.changeConfiguration({ kind: "add-non-voter", id: "d", address: "d:8300" }));
		await servers.clock.advanceAsync(15_000);

		expect(repaired).toEqual([expect.stringContaining(path)]);
		expect(servers.machines.get("d")?.applied.map(([, text]) => text)).toEqual(["0", "1", "2", "3", "4"]);
	});

	it.each([
		["a programming error once", new TypeError("x is undefined"), 1],
		["no lost connection", new DiscoError("CONNECTION_LOST", "reset"), 0],
	])("reports %s, and keeps calling", async (_, error, count) => {
		const servers = new Servers();
		const reported: unknown[] = [];
		const leader = await servers.cluster(["a"], {
			transport: { call: () => Promise.reject(error) },
			onUnexpectedError: (_step, each) => reported.push(each),
		});

		await servers.during(leader.changeConfiguration({ kind: "add-non-voter", id: "b", address: "b:8300" }));
		await servers.clock.advanceAsync(5_000);
		expect(reported).toEqual(Array(count).fill(error));
		expect(leader.state().role).toBe("leader");
	});

	it("reports a snapshot from the leader that it cannot restore", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a"], { snapshotAfterEntries: 4, trailingEntries: 0 });
		for (let at = 0; at < 5; at++) await servers.during(leader.propose(bytes(`${at}`)));

		const steps: string[] = [];
		const machine = Object.assign(new Recorder(), { restore: () => Promise.reject(new TypeError("x is undefined")) });
		await servers.start("b", { machine, onUnexpectedError: (step) => steps.push(step) });
		await servers.during(leader.changeConfiguration({ kind: "add-non-voter", id: "b", address: "b:8300" }));
		await servers.clock.advanceAsync(5_000);
		expect(steps).toEqual(["restore a snapshot from the leader"]);
	});

	it("a server refuses the leader of another cluster, whose log differs from its committed entries", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		const { index } = await servers.during(leader.propose(bytes("x")));
		await servers.clock.advanceAsync(100);
		const follower = [...servers.logs.values()].find((log) => log !== leader);
		const from = { id: "z", address: "z:8300" };
		const position = { index, term: 90 };
		const append = { kind: "append", term: 99, from, previous: position, entries: [], commitIndex: index } as const;
		expect(await follower?.handle(append)).toMatchObject({ success: false });
		const configuration = { servers: [{ ...from, voter: true }] };
		const snapshot = { ...position, configuration, configurationIndex: 1 };
		expect(await follower?.handle({ kind: "snapshot", term: 99, from, snapshot })).toMatchObject({ success: false });
	});

	it("a leader that is cut off says that the outcome is unknown", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		for (const [id, log] of servers.logs) if (log !== leader) servers.down.add(id);
		await expect(servers.during(leader.propose(bytes("x")))).rejects.toMatchObject({ code: "LEADERSHIP_LOST" });
	});

	it.each<{ operation: DiskOperation; code: ErrorCode }>([
		{ operation: "append", code: "EIO" },
		{ operation: "sync", code: "EIO" },
	])(
		"a $operation that fails ($code) stops the server: nothing is acknowledged, the others go on",
		async ({ operation, code }) => {
			const servers = new Servers();
			const failures: DiscoError[] = [];
			const leader = await servers.cluster(["a", "b", "c"], { onFailed: (error) => failures.push(error) });
			const [id] = [...servers.logs].find(([, log]) => log === leader) ?? ["?"];
			for (const other of servers.logs.keys()) if (other !== id) servers.down.add(other);
			servers.disks.get(id)?.injectErrors((tried) => (tried === operation ? new DiscoError(code, code) : undefined));

			const proposal = leader.propose(bytes("x"));
			await expect(servers.during(proposal)).rejects.toMatchObject({ code: "LOG_FAILED" });
			expect(leader.state().role).toBe("failed");
			expect(failures).toHaveLength(1);
			await expect(leader.propose(bytes("y"))).rejects.toMatchObject({ code: "LOG_FAILED" });

			servers.down.clear();
			servers.down.add(id);
			const next = await servers.leader();
			await servers.during(next.propose(bytes("z")));
			expect(servers.machines.get(id)?.applied).toEqual([]);
		},
	);

	it("a server that cannot read a newer version's data stops, and the others continue", async () => {
		const servers = new Servers();
		const failures: DiscoError[] = [];
		const leader = await servers.cluster(["a", "b", "c"], { onFailed: (error) => failures.push(error) });
		const [older] = [...servers.logs].find(([, log]) => log !== leader) ?? ["?"];
		const machine = servers.machines.get(older);
		const unknown = new DiscoError("DATA_NEWER", "a newer version wrote it");
		if (machine !== undefined) machine.restore = () => Promise.reject(unknown);
		const snapshot = { pieces: [bytes("[]")], newestIndex: 900, yieldToEventLoop: async () => undefined };
		await servers.during(leader.restore(snapshot));
		await servers.clock.advanceAsync(200);
		expect(failures).toEqual([expect.objectContaining({ code: "DATA_NEWER" })]);
		expect(servers.logs.get(older)?.state().role).toBe("failed");
		await servers.during(leader.propose(bytes("x")));
	});

	it("a follower that was away long is sent a snapshot", async () => {
		const servers = new Servers();
		const options = { snapshotAfterEntries: 10, trailingEntries: 2 };
		const leader = await servers.cluster(["a", "b", "c"], options);
		const [away] = [...servers.logs].find(([, log]) => log !== leader) ?? ["?"];
		servers.down.add(away);
		for (let count = 0; count < 40; count++) await servers.during(leader.propose(bytes(`${count}`)));
		expect(leader.state().snapshotIndex).toBeGreaterThan(20);
		servers.down.delete(away);
		await servers.clock.advanceAsync(3_000);
		expect(servers.machines.get(away)?.applied).toHaveLength(40);
		expect(servers.logs.get(away)?.state().snapshotIndex).toBeGreaterThan(20);
	});

	it("servers are added, removed, and take over", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b"]);
		await servers.start("c");
		await servers.during(leader.changeConfiguration({ kind: "add-non-voter", id: "c", address: "c:8300" }));
		await servers.during(leader.propose(bytes("x")));
		await servers.during(leader.changeConfiguration({ kind: "add-voter", id: "c", address: "c:8300" }));
		await servers.clock.advanceAsync(200);

		expect(servers.machines.get("c")?.applied.map(([, text]) => text)).toEqual(["x"]);
		await servers.during(leader.transferLeadership("c"));
		await servers.clock.advanceAsync(200);

		const next = servers.logs.get("c");
		expect(next?.state().role).toBe("leader");
		await servers.during(next?.changeConfiguration({ kind: "remove", id: "a" }) ?? Promise.reject());
		expect(next?.cluster().configuration.servers.map(({ id }) => id)).toEqual(["b", "c"]);
	});

	it("a snapshot from elsewhere goes to every server, with higher indexes afterwards, also after a restart", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"], { snapshotAfterEntries: 8, trailingEntries: 0 });
		await servers.during(leader.propose(bytes("before")));

		const state: [number, string][] = [[900, "restored"]];
		const pieces = [...JSON.stringify(state)].map(bytes);
		const snapshot = { pieces, newestIndex: 900, yieldToEventLoop: async () => undefined };
		const index = await servers.during(leader.restore(snapshot));
		expect(index).toBeGreaterThan(900);

		const written = await servers.during(leader.propose(bytes("after")));
		expect(written.index).toBeGreaterThan(index);
		await servers.clock.advanceAsync(200);

		const expected = [...state, [written.index, "after"]];
		for (const [id, machine] of servers.machines) expect(machine.applied, id).toEqual(expected);
		const broken = leader.restore({ ...snapshot, pieces: [bytes("{")] });
		await expect(servers.during(broken)).rejects.toMatchObject({ code: "SNAPSHOT_INVALID" });
		for (const [id, machine] of servers.machines) expect(machine.applied, id).toEqual(expected);

		for (const [id, log] of servers.logs) {
			await log.close();
			await servers.start(id);
		}

		const again = await servers.during((await servers.leader()).propose(bytes("again")));
		expect(again.index).toBeGreaterThan(written.index);
		await servers.clock.advanceAsync(200);
		for (const [id, machine] of servers.machines) expect(machine.applied.at(-1), id).toEqual([again.index, "again"]);
	});

	it("continues its heartbeats while it replaces a large state", async () => {
		const servers = new Servers();
		let turns = 0;

		class Counting extends Recorder {
			override async restore(pieces: AsyncIterable<Uint8Array>): Promise<void> {
				const { clock } = servers;
				const count = () => {
					turns++;
				};
				const timer = clock.after(0, count);
				await super.restore(pieces);
				timer.cancel();
			}
		}

		const leader = await servers.cluster(["a"], { machine: new Counting() });
		// The state takes more than eight entries, and the restore yields after eight.
		const pieces =
			JSON.stringify([[900, "long".repeat(1_100_000)]])
				.match(/.{1,500000}/g)
				?.map(bytes) ?? [];

		await servers.during(leader.restore({ pieces, newestIndex: 900, yieldToEventLoop: async () => undefined }));
		expect(turns).toBe(1);
	});

	it("peers.json restarts the cluster with the remaining servers", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		await servers.during(leader.propose(bytes("x")));
		for (const log of servers.logs.values()) await log.close();
		servers.logs.clear();

		const disk = servers.disks.get("a");
		await disk?.writeAtomic("raft/peers.json", bytes('[{"id": "a", "address": "a:8300", "non_voter": "no"}]'));
		await expect(servers.start("a")).rejects.toMatchObject({ code: "PEERS_INVALID" });

		await disk?.writeAtomic("raft/peers.json", bytes('[{"id": "a", "address": "a:8300", "non_voter": false}]'));
		await servers.start("a");
		const alone = await servers.leader();
		expect(alone.cluster().configuration.servers.map(({ id }) => id)).toEqual(["a"]);
		expect(servers.machines.get("a")?.applied.map(([, text]) => text)).toContain("x");
		expect(await disk?.read("raft/peers.json")).toBeUndefined();
	});

	it.each([
		{ when: "immediately", restarts: false },
		{ when: "after a power cut", restarts: true },
	])("a server that joins $when gets the changes of a peers.json recovery", async ({ restarts }) => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		await servers.during(leader.propose(bytes("x")));
		for (const log of servers.logs.values()) await log.close();
		servers.logs.clear();

		const disk = servers.disks.get("a") as FakeDisk;
		await disk.writeAtomic("raft/peers.json", bytes('[{"id": "a", "address": "a:8300"}]'));
		const recovered = await servers.start("a", { machine: new RecoveryRecorder() });
		if (restarts) {
			servers.disks.set("a", disk.crash(fakeRandom(1)));
			await recovered.close();
			await servers.start("a");
		}

		const alone = await servers.leader();
		await servers.start("d");
		await servers.during(alone.changeConfiguration({ kind: "add-non-voter", id: "d", address: "d:8300" }));
		await servers.during(alone.propose(bytes("y")));
		await servers.clock.advanceAsync(1_000);
		expect(servers.machines.get("d")?.applied.map(([, text]) => text)).toEqual(["x", "only a", "y"]);
	});

	it("peers.json brings a remaining server with a shorter log up to date", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		const [ahead = "", behind = ""] = [...servers.logs].flatMap(([id, log]) => (log === leader ? [] : [id]));
		await servers.during(leader.propose(bytes("x")));
		servers.down.add(behind);
		await servers.during(leader.propose(bytes("y")));
		for (const log of servers.logs.values()) await log.close();
		servers.logs.clear();
		servers.down.clear();

		const peers = [ahead, behind].map((id) => ({ id, address: `${id}:8300` }));
		for (const { id } of peers) {
			await servers.disks.get(id)?.writeAtomic("raft/peers.json", bytes(JSON.stringify(peers)));
			await servers.start(id);
		}

		await servers.during((await servers.leader()).propose(bytes("z")));
		await servers.clock.advanceAsync(1_000);
		expect(servers.machines.get(behind)?.applied.map(([, text]) => text)).toEqual(["x", "y", "z"]);
	});

	it("peers.json waits for every listed server, and a second file without the missing one ends the wait", async () => {
		const servers = new Servers();
		await servers.during((await servers.cluster(["a", "b", "c", "d", "e"])).propose(bytes("x")));

		await servers.recover(["a", "b"], ["a", "b", "c"]);
		await expect(servers.leader()).rejects.toThrow("no leader");

		await servers.recover(["a", "b"], ["a", "b"]);
		await servers.during((await servers.leader()).propose(bytes("y")));
		await servers.clock.advanceAsync(1_000);
		for (const id of ["a", "b"]) expect(servers.texts(id)).toEqual(["x", "y"]);
	});

	it("counts the recoveries in the term, also on servers that have read peers.json less often or join later", async () => {
		const servers = new Servers();
		const countOf = (id: string) => countRecoveries(servers.logs.get(id)?.state().term ?? Number.NaN);
		await servers.cluster(["a", "b", "c"]);
		expect(countOf("a")).toBe(0);

		await servers.recover(["a"], ["a", "b"]);
		await servers.recover(["a", "b"], ["a", "b"]);
		await servers.start("d");
		const leader = await servers.leader();
		await servers.during(leader.barrier());
		await servers.during(leader.changeConfiguration({ kind: "add-voter", id: "d", address: "d:8300" }));
		await servers.clock.advanceAsync(1_000);
		expect(["a", "b", "d"].map(countOf)).toEqual([2, 2, 2]);
	});

	it("peers.json may list a server that has lost its data", async () => {
		const servers = new Servers();
		await servers.during((await servers.cluster(["a", "b", "c"])).propose(bytes("x")));
		await servers.clock.advanceAsync(1_000);

		await servers.recover(["a"], ["a", "b"]);
		servers.disks.delete("b");
		await servers.start("b");
		await servers.during((await servers.leader()).propose(bytes("y")));
		await servers.clock.advanceAsync(1_000);
		expect(servers.texts("b")).toEqual(["x", "y"]);
	});

	it("peers.json works with two servers if the one with the newer log runs a version that ignores the recovery", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		const [ahead = "", behind = ""] = [...servers.logs].flatMap(([id, log]) => (log === leader ? [] : [id]));
		servers.down.add(behind);
		await servers.during(leader.propose(bytes("x")));
		const { term } = leader.state();
		servers.down.clear();

		await servers.recover([ahead, behind], [ahead, behind]);
		await servers.logs.get(ahead)?.close();
		await writeHardState(servers.disks.get(ahead) as FakeDisk, "raft", { term, votedFor: ahead });
		await servers.start(ahead);
		await servers.during((await servers.leader()).propose(bytes("y")));
		await servers.clock.advanceAsync(1_000);
		expect(servers.texts(behind)).toEqual(["x", "y"]);
	});

	it("a server that alone gets peers.json follows a leader that has no snapshot yet", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a", "b", "c"]);
		await servers.during(leader.propose(bytes("x")));
		const [id = ""] = [...servers.logs].find(([, log]) => log !== leader) ?? [];

		await servers.logs.get(id)?.close();
		await servers.disks
			.get(id)
			?.writeAtomic("raft/peers.json", bytes(JSON.stringify(leader.cluster().configuration.servers)));
		await servers.during(leader.propose(bytes("y")));
		await servers.start(id);
		await servers.clock.advanceAsync(10_000);
		expect(servers.texts(id)).toEqual(["x", "y"]);
	});

	it("peers.json recovers a log that contains a rejected snapshot", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(["a"]);
		await servers.during(leader.propose(bytes("x")));
		const invalid = { pieces: [bytes("[")], newestIndex: 900, yieldToEventLoop: async () => undefined };
		const outcome = leader.restore(invalid).catch((error: unknown) => error);
		expect(await servers.during(outcome)).toMatchObject({ code: "SNAPSHOT_INVALID" });
		await servers.during(leader.propose(bytes("y")));

		const before = servers.machines.get("a")?.applied;
		await leader.close();
		servers.logs.clear();

		await servers.disks.get("a")?.writeAtomic("raft/peers.json", bytes('[{"id": "a", "address": "a:8300"}]'));
		await servers.start("a");
		await servers.leader();
		expect(servers.machines.get("a")?.applied).toEqual(before);
	});
});

describe("a server that restarts without a quorum", () => {
	const ids = ["a", "b", "c"];
	const commands = (servers: Servers, id: string) => servers.machines.get(id)?.applied.map(([, command]) => command);

	/** Cuts the power of all servers. None of them is reachable until `boot` starts it. */
	function cutPower(servers: Servers, seed = 1): void {
		for (const [id, disk] of servers.disks) {
			servers.disks.set(id, disk.crash(fakeRandom(seed)));
			// The disk never responds again, so the log stops without writing anything, and the promise stays pending.
			void servers.logs.get(id)?.close();
			servers.down.add(id);
		}
	}

	function boot(servers: Servers, id: string, more: Partial<RaftLogOptions<string>> = {}): Promise<RaftLog<string>> {
		servers.down.delete(id);
		return servers.during(servers.start(id, more));
	}

	it("has applied what was committed when it has started, and is outdated until it has a leader", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(ids);
		const expected = Array.from({ length: 1_200 }, (_, count) => `${count}`);
		await servers.during(Promise.all(expected.map((each) => leader.propose(bytes(each)))));
		await servers.clock.advanceAsync(2_500);

		for (const id of ids) servers.down.add(id);
		leader.propose(bytes("uncommitted")).catch(() => undefined);
		await servers.clock.advanceAsync(2_500);

		for (const id of ids) {
			cutPower(servers);
			const log = await boot(servers, id);
			expect(commands(servers, id), id).toEqual(expected);
			expect(log.state()).toMatchObject({ knownLeader: false, isOutdated: true });
		}

		for (const id of ["a", "b"]) await boot(servers, id);
		await servers.leader();
		await servers.clock.advanceAsync(2_000);
		expect([...servers.logs.values()].map((log) => log.state().isOutdated)).toEqual([false, false, false]);
	});

	it("stops being outdated in a cluster without writes", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(ids);
		const id = ids.find((each) => servers.logs.get(each) !== leader) ?? "";
		await servers.clock.advanceAsync(2_500);
		await servers.logs.get(id)?.close();
		await servers.clock.advanceAsync(300);

		const log = await servers.start(id);
		expect(log.state().isOutdated).toBe(true);
		// The last commit was stored during the pause before the stop.
		expect(log.state().downtimeMs).toBeGreaterThanOrEqual(300);
		expect(log.state().downtimeMs).toBeLessThanOrEqual(2_800);
		await servers.clock.advanceAsync(500);
		expect(log.state().isOutdated).toBe(false);
	});

	it("stores the commit index once a second and when it stops, and never without followers", async () => {
		for (const members of [ids, ["a"]]) {
			const servers = new Servers();
			const leader = await servers.cluster(members);
			await servers.clock.advanceAsync(2_500);

			let writeCount = 0;
			servers.disks.get(leader.cluster().leader?.id ?? "")?.injectErrors((operation, path) => {
				if (operation === "write" && path === "raft/commit") writeCount++;
				return undefined;
			});
			for (let count = 0; count < 30; count++) await servers.during(leader.propose(bytes("x")));
			await leader.close();
			expect(writeCount).toBe(members.length === 1 ? 0 : 2);
		}
	});

	it("continues if the commit index cannot be stored, and reports that once", async () => {
		const servers = new Servers();
		const steps: string[] = [];
		const leader = await servers.cluster(ids, { onUnexpectedError: (step) => steps.push(step) });
		servers.disks.get("a")?.injectErrors((_, path) => (path === "raft/commit" ? new DiscoError("EIO", "") : undefined));
		await servers.clock.advanceAsync(5_000);

		await servers.during(leader.propose(bytes("x")));
		await servers.clock.advanceAsync(100);
		expect(commands(servers, "a")).toEqual(["x"]);
		expect(steps).toEqual(["store the commit index"]);
	});

	it("applies nothing from a log that was truncated before the stored index", async () => {
		const servers = new Servers();
		const leader = await servers.cluster(ids);
		for (const each of ["x", "y"]) await servers.during(leader.propose(bytes(each)));
		await servers.clock.advanceAsync(2_500);
		for (const log of servers.logs.values()) await log.close();

		const disk = servers.disks.get("a");
		disk?.edit(disk.paths.find((path) => path.includes("/log-")) ?? "", (content) => content.slice(0, -1));
		await boot(servers, "a");
		expect(commands(servers, "a")).toEqual([]);
		expect(disk?.paths).not.toContain("raft/commit");
	});

	it("has the state from before or after a restored snapshot, whenever the power fails", async () => {
		const seen = new Set<string>();
		for (let stepCount = 0; stepCount < 20; stepCount++) {
			const servers = new Servers();
			const leader = await servers.cluster(ids);
			await servers.during(leader.propose(bytes("before")));
			await servers.clock.advanceAsync(2_500);

			// The pauses let the servers store a commit index in the middle of the snapshot's entries.
			const yieldToEventLoop = () => new Promise<void>((resolve) => void servers.clock.after(700, resolve));
			const pieces = ['[[900,"rest', 'ored"]]'].map((text) => bytes(text));
			const restored = leader.restore({ pieces, newestIndex: 900, yieldToEventLoop });
			restored.then(() => leader.propose(bytes("after"))).catch(() => undefined);
			await servers.clock.advanceAsync(stepCount * 300);

			cutPower(servers, stepCount);
			await boot(servers, "a");
			seen.add(String(commands(servers, "a")));

			for (const id of ["b", "c"]) await boot(servers, id);
			await servers.clock.advanceAsync(5_000);
			expect(servers.machines.get("a")?.applied).toEqual(servers.machines.get("b")?.applied);
		}

		seen.delete("restored");
		expect([...seen]).toEqual(["before", "restored,after"]);
	});

	it.each([100, 2])(
		"drops writes that the cluster has lost, with a snapshot after %i entries",
		async (snapshotAfterEntries) => {
			const servers = new Servers();
			const leader = await servers.cluster(ids, { snapshotAfterEntries });
			await servers.during(leader.propose(bytes("kept")));
			await servers.clock.advanceAsync(2_500);
			cutPower(servers);
			const copies = ["b", "c"].map((id) => [id, servers.disks.get(id)?.crash(fakeRandom(1))] as const);
			const restoreCopies = () => {
				for (const [id, copy] of copies) if (copy !== undefined) servers.disks.set(id, copy.crash(fakeRandom(1)));
			};

			restoreCopies();
			for (const id of ids) await boot(servers, id);
			await servers.during((await servers.leader()).propose(bytes("lost")));
			await servers.clock.advanceAsync(2_500);
			cutPower(servers);

			// Two servers start from old copies of their disks. Two elections give them a later term than the lost write's.
			restoreCopies();
			for (const id of ["b", "c"]) await boot(servers, id);
			await servers.during((await servers.leader()).transferLeadership());
			await servers.during((await servers.leader()).propose(bytes("new")));

			const undone: number[] = [];
			await boot(servers, "a", { onReplayUndone: (index) => undone.push(index) });
			await servers.clock.advanceAsync(5_000);
			expect(commands(servers, "a")).toEqual(["kept", "new"]);
			expect(undone).toHaveLength(1);
		},
	);
});

it("the proposals that wait for a quorum are limited", async () => {
	const servers = new Servers();
	const log = await servers.cluster(["a", "b"]);
	const proposals = Array.from({ length: 70 }, () => new Uint8Array(1024 ** 2)).map((data) =>
		log.propose(data).catch((error: unknown) => error),
	);
	await log.close();
	expect(await proposals.at(-1)).toMatchObject({ code: "LOG_BUSY" });
});
