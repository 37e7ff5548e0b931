import type { Clock } from "../../../lib/env/index.ts";
import { FakeDisk } from "../../../lib/env/testing/index.ts";
import { brokenInvariantText, DiscoError } from "../../../lib/errors.ts";
import { type CommandResult, createStateMachine } from "../../fsm/index.ts";
import {
	type Peer,
	RaftLog,
	type RaftLogOptions,
	type ReplicatedLog,
	type StateMachine,
	writeCommitFile,
} from "../../raft/index.ts";
import { StateStore } from "../../state/index.ts";
import { Machine } from "../machine.ts";
import type { Endpoints } from "./clients.ts";
import { simulatedTransport } from "./network.ts";
import { openEndpoints } from "./workloads.ts";
import { clockErrorMax, type NetworkNode, timings, type World } from "./world.ts";

/** Error codes that a server reports when it finds damaged files at startup. */
const damageCodes: ReadonlySet<string> = new Set(["LOG_CORRUPT", "LOG_FORMAT_UNKNOWN"]);

/**
 * Number of bytes at the end of the log within which `damageLastWrite` causes damage. It is less than any command with
 * its header, so that only the last write is affected.
 */
const lastWriteBytes = 40;

const commitPath = "raft/commit";
const votePath = "raft/vote";

type Request = Parameters<RaftLog<CommandResult>["handle"]>[0];
type Response = Awaited<ReturnType<RaftLog<CommandResult>["handle"]>>;

/** A server of a simulated cluster. Its disk survives crashes. */
export class SimulatedServer implements NetworkNode {
	/** The name of the machine, which never changes. */
	readonly id: string;
	// The server's Raft ID and address. The ID can change when the server loses its data.
	peer: Peer;
	readonly #world: World;
	readonly #members: readonly Peer[];
	#disk: FakeDisk;
	#machine = new Machine();
	#clock: Clock;
	/** Maximum duration of a disk operation. */
	diskDelayMsMax = 4;
	/** Number of boots so far. Callers compare it to detect that the server has restarted. */
	bootCount = 0;
	log: RaftLog<CommandResult> | undefined;
	store: StateStore | undefined;
	endpoints: Endpoints | undefined;
	/**
	 * Time of the last boot or snapshot restore. The server has not observed earlier changes, such as sessions ending.
	 */
	stateSinceMs = 0;
	// The error that stopped the server since its last boot, if any.
	failedWith: DiscoError | undefined;
	/**
	 * Whether a file has been damaged since the server last read it. Until it is read again, the server's data may be
	 * wrong.
	 */
	hasDamage = false;
	#damageCount = 0;
	readonly #clockRate: number;
	/**
	 * Whether the disk is being replaced, or the server has lost its data and the cluster has not yet replaced its old
	 * identity.
	 */
	isInRepair = false;
	#wasCatchingUp = true;

	/** `members` are the servers that form the cluster at the start. */
	constructor(world: World, self: Peer, members: readonly Peer[]) {
		this.#world = world;
		this.#members = members;
		this.id = self.id;
		this.peer = self;
		this.#clockRate = 1 + clockErrorMax * (2 * world.random.next() - 1);
		this.#clock = this.#machine.clock(world.clock);
		this.#disk = this.#newDisk();
	}

	/** Whether the server has finished starting, and has neither failed nor crashed since. */
	get isUp(): boolean {
		return this.#machine.isRunning && this.log !== undefined && this.failedWith === undefined;
	}

	/** Whether the machine has power, even if the server on it is still starting or has failed. */
	get isPoweredOn(): boolean {
		return this.#machine.isRunning && this.bootCount > 0;
	}

	get isPaused(): boolean {
		return this.#machine.isPaused;
	}

	get isLeader(): boolean {
		return this.isUp && this.log?.state().role === "leader";
	}

	/** Whether the server has yet to receive the cluster's log. While it is down, this is its state when it crashed. */
	get isCatchingUp(): boolean {
		return this.log?.isCatchingUp ?? this.#wasCatchingUp;
	}

	/** Whether the server has failed because it found damaged files. */
	get refusesToStart(): boolean {
		return this.hasDamage && damageCodes.has(this.failedWith?.code ?? "");
	}

	/** A clock whose timers are held back while the server is paused, and dropped when it crashes. */
	get gatedClock(): Clock {
		return this.#clock;
	}

	/** Starts the server. If `bootstraps` is true, it bootstraps the cluster. */
	boot(bootstraps = false): void {
		const world = this.#world;
		this.bootCount++;
		this.#machine = new Machine({ clockRate: this.#clockRate });
		this.#clock = this.#machine.clock(world.clock);
		this.log = undefined;
		this.failedWith = undefined;
		this.stateSinceMs = world.clock.monotonicMs();

		world.trace(`${this.id} boots`);
		void this.#start(bootstraps);
	}

	/** Cuts the server's power. */
	crash(): void {
		if (!this.isPoweredOn) return;
		this.#wasCatchingUp = this.isCatchingUp;
		this.#machine.stop();
		this.#disk = this.#disk.crash(this.#world.random);
		// With a full or slow disk, the server may have caught up only in its memory.
		this.#wasCatchingUp ||= new TextDecoder().decode(this.#disk.peek(votePath)).includes('"isCatchingUp":true');
		this.log = undefined;
		this.#world.trace(`${this.id} crashes`);
	}

	pause(): void {
		this.#world.trace(`${this.id} is paused`);
		this.#machine.pause();
	}

	resume(): void {
		this.#world.trace(`${this.id} resumes`);
		this.#machine.resume();
	}

	/** Changes the wall clock, but not the monotonic clock. */
	jumpClock(ms: number): void {
		this.#world.trace(`${this.id} clock jumps ${ms} ms`);
		this.#machine.jumpClock(ms);
	}

	/** Makes the next disk operation of this kind fail. The server then stops. */
	breakDisk(kind: "append" | "sync" | "write"): void {
		this.#world.trace(`${this.id} disk: the next ${kind} fails`);
		this.#disk.injectErrors((operation) => {
			if (operation !== kind) return undefined;
			this.#disk.injectErrors(undefined);
			return new DiscoError("EIO", `${kind} failed`);
		});
	}

	/** Damages a random file, unless the disk is empty. */
	damageDisk(): void {
		if (this.#disk.paths.length > 0) this.#damage(this.#world.pick(this.#disk.paths));
	}

	/** Damages the last synced write of the log. */
	damageLastWrite(): void {
		const newest = this.#disk.paths.findLast((path) => path.includes("/log-"));
		if (newest !== undefined) this.#damage(newest, lastWriteBytes);
	}

	/** Replaces the stored commit index of a server that is off. */
	async setCommitFile(position: { readonly index: number; readonly term: number }): Promise<void> {
		const scratch = new FakeDisk();
		await writeCommitFile(scratch, "raft", { ...position, atMs: 0 });
		const content = (await scratch.read(commitPath)) ?? new Uint8Array();
		this.editCommitFile(() => content);
	}

	/** Writes `peers.json` on a server that is off. */
	async writePeers(peers: readonly Peer[]): Promise<void> {
		this.#clock = this.#world.clock;
		await this.#disk.writeAtomic("raft/peers.json", new TextEncoder().encode(JSON.stringify(peers)));
		this.#world.trace(`${this.id} gets peers.json`);
	}

	/** Changes the bytes of the file with the commit index, if it exists. */
	editCommitFile(change: (bytes: Uint8Array) => Uint8Array): void {
		if (!this.#disk.paths.includes(commitPath)) return;
		this.#disk.edit(commitPath, change);
		this.#world.trace(`${this.id} disk: ${commitPath} is changed`);
	}

	#damage(path: string, lastBytes?: number): void {
		if (!this.#disk.damage(path, this.#world.random, lastBytes)) return;
		this.hasDamage = true;
		this.#damageCount++;
		this.#world.trace(`${this.id} disk: ${path} is damaged`);
	}

	/**
	 * Gives the server an empty disk. A real agent then comes back at the same address with a new ID, unless its
	 * configuration sets `node_id`.
	 */
	replaceDisk({ keepsId }: { readonly keepsId: boolean }): void {
		this.crash();
		this.#disk = this.#newDisk();
		this.hasDamage = false;
		this.#wasCatchingUp = true;
		if (!keepsId) this.peer = { id: `${this.id}.${this.bootCount}`, address: this.peer.address };
		this.#world.trace(`${this.id} gets an empty disk`);
	}

	/** Fills the disk so that only `freeBytes` remain. */
	fillDisk(freeBytes: number): void {
		this.#disk.sizeBytesMax = this.#disk.sizeBytes + freeBytes;
		this.#world.trace(`${this.id} disk: ${freeBytes} bytes are free`);
	}

	/** Undoes `fillDisk`. */
	removeDiskLimit(): void {
		this.#disk.sizeBytesMax = Number.POSITIVE_INFINITY;
	}

	/** Clears all disk faults except damaged files. */
	clearDiskFaults(): void {
		this.diskDelayMsMax = 4;
		this.removeDiskLimit();
		this.#disk.injectErrors(undefined);
	}

	/** Handles a Raft call from another server, applying any planted bugs. `state` is the content of a snapshot. */
	async handle(request: Request, state?: AsyncIterable<Uint8Array>): Promise<Response> {
		if (this.log === undefined) throw new DiscoError("CONNECTION_REFUSED", `${this.id} is not running`);

		const { obeysOldTerms = false, hidesCatchingUp = false } = this.#world.options.sabotage ?? {};
		if (hidesCatchingUp) {
			const { isCatchingUp: _, ...response } = await this.log.handle(request, state);
			return response;
		}

		const { term } = this.log.state();
		const isFromOldTerm = request.kind === "append" && request.term < term;
		return this.log.handle(obeysOldTerms && isFromOldTerm ? { ...request, term } : request, state);
	}

	async #start(bootstraps: boolean): Promise<void> {
		const world = this.#world;
		const { bootCount } = this;
		const { sabotage } = world.options;
		const clock = sabotage?.clock?.(this.#clock) ?? this.#clock;
		const store = new StateStore({ wakeSlices: (slice) => void clock.after(0, slice), hashSecret: String });

		let leads = false;
		const observers: ((leads: boolean) => void)[] = [];
		const options: RaftLogOptions<CommandResult> = {
			self: this.peer,
			clock,
			disk: sabotage?.disk?.(this.#disk, clock) ?? this.#disk,
			dir: "raft",
			random: world.random,
			machine: this.#withInvariantChecks(createStateMachine(store)),
			transport: simulatedTransport(world, this, clock),
			timings: { ...timings, leaderLeaseTimeoutMs: sabotage?.leaderLeaseTimeoutMs ?? timings.leaderLeaseTimeoutMs },
			snapshotAfterEntries: 60,
			trailingEntries: 20,
			...(sabotage?.rules === undefined ? {} : { rules: sabotage.rules }),
			appendEntriesMax: world.options.appendEntriesMax,
			onFailed: (error) => this.#onFailure(error),
			// Committed entries are never lost here, so a server that has to undo its replay has applied other entries.
			onReplayUndone: (index) =>
				world.invariants.reportViolation(`state machine safety: ${this.id} replayed the uncommitted entry ${index}`),
			onElected: (term) => world.invariants.recordElection(this.id, term),
			onLeading: (isLeading) => {
				leads = isLeading;
				for (const observer of observers) observer(isLeading);
			},
		};
		const log = new RaftLog<CommandResult>(options);

		const { hasDamage } = this;
		const damageCount = this.#damageCount;
		try {
			await log.start();
		} catch (error) {
			this.#onFailure(error as DiscoError);
			// A failed disk operation is an injected fault, and so is a corrupt log if the simulation damaged the disk. Any
			// other `LOG_` error is a bug.
			const { code } = error as DiscoError;
			const wasDamaged = hasDamage || this.#damageCount > damageCount;
			const isExpectedDamage = wasDamaged && damageCodes.has(code);
			if (code.startsWith("LOG_") && !isExpectedDamage)
				world.invariants.reportViolation(`${this.id} does not start: ${error}`);
			return;
		}
		// Stop if the server has been restarted in the meantime.
		if (this.bootCount !== bootCount) return;

		// The server has read and verified every file, so its data is intact unless it was damaged again during startup.
		if (this.#damageCount === damageCount) this.hasDamage = false;
		if (bootstraps) log.bootstrap({ servers: this.#members.map((member) => ({ ...member, voter: true })) });

		this.log = log;
		this.store = store;
		this.endpoints = openEndpoints(world, {
			server: this,
			store,
			log: sabotage?.unverifiedReads === true ? withUnverifiedReads(log) : log,
			clock,
			leaderAddress: () => log.cluster().leader?.address ?? "",
			leadership: { isLeader: () => leads, observe: (observer) => void observers.push(observer) },
		});

		store.observe({
			sessionEnded: ({ session, keys }) => {
				// A session that ends without holding a lock causes no lock-delay.
				if (keys.length > 0) world.invariants.sessionEnded(session.id, world.clock.monotonicMs());
			},
			onRestored: () => {
				this.stateSinceMs = world.clock.monotonicMs();
			},
		});
	}

	#onFailure(error: DiscoError): void {
		this.failedWith = error;
		// Disk errors are expected to stop a server, but a failed internal assertion is a bug.
		if (error.message.includes(brokenInvariantText))
			this.#world.invariants.reportViolation(`${this.id}: ${error.message}`);
		this.#world.trace(`${this.id} stops: ${error.message}`);
	}

	#withInvariantChecks(machine: StateMachine<CommandResult>): StateMachine<CommandResult> {
		return {
			apply: (index, command) => {
				this.#world.invariants.recordApplied(this.id, index, command);
				return machine.apply(index, command);
			},
			snapshot: () => machine.snapshot(),
			restore: (pieces, options) => machine.restore(pieces, options),
		};
	}

	#newDisk(): FakeDisk {
		return new FakeDisk({ delay: () => this.#diskDelay() });
	}

	#diskDelay(): Promise<void> {
		return new Promise((resolve) => {
			this.#clock.after(this.#world.between(0, this.diskDelayMsMax), resolve);
		});
	}
}

/** Wraps a log so that it confirms its leadership without contacting the other servers. This is a planted bug. */
function withUnverifiedReads<Result>(log: RaftLog<Result>): ReplicatedLog<Result> {
	return {
		start: () => log.start(),
		propose: (command) => log.propose(command),
		verifyLeader: async () => {
			if (log.state().role !== "leader") throw new DiscoError("NO_LEADER", "not the leader");
		},
		barrier: () => log.barrier(),
		restore: (snapshot) => log.restore(snapshot),
		state: () => log.state(),
		close: () => log.close(),
	};
}
