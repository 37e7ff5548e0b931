import type { Clock } from "../../../lib/env/index.ts";
import type { DiscoError } from "../../../lib/errors.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { EtcdLog } from "../../etcd/index.ts";
import type { Latency } from "../../etcd/testing/memory-etcd.ts";
import { type CommandResult, createStateMachine, decodeCommand } from "../../fsm/index.ts";
import type { Peer, StateMachine } from "../../raft/index.ts";
import { StateStore } from "../../state/index.ts";
import type { Endpoints, TargetServer } from "../cluster/clients.ts";
import { openEndpoints } from "../cluster/workloads.ts";
import { Machine } from "../machine.ts";
import type { EtcdWorld } from "./world.ts";

/** Duration of the etcd lease with which a server holds the leadership. */
export const leaseMs = 2_000;
/** Delay before a server that failed to start is started again. */
const restartMs = 1_000;
/** Extra delay of a message that was lost and retransmitted. */
const retransmitMs = 400;

/** A simulated server that has no disk and keeps its log in the simulated etcd. */
export class EtcdServer implements TargetServer {
	readonly id: string;
	readonly #self: Peer;
	readonly #world: EtcdWorld;
	#machine = new Machine();
	#clock: Clock;
	/** Counts boots, so that a slow start can detect that the server has booted again since. */
	#bootCount = 0;
	/** When this server applied the end of each session that held a lock, by session ID. */
	readonly #sessionEnds = new Map<string, number>();
	log: EtcdLog<CommandResult> | undefined;
	store: StateStore | undefined;
	endpoints: Endpoints | undefined;
	stateSinceMs = 0;
	/** Whether etcd's responses to this server are lost, although its requests still arrive. */
	losesResponses = false;

	constructor(world: EtcdWorld, self: Peer) {
		this.#world = world;
		this.#self = self;
		this.id = self.id;
		this.#clock = this.#machine.clock(world.clock);
	}

	/** Whether the server has finished starting and has not crashed since. */
	get isUp(): boolean {
		return this.#machine.isRunning && this.endpoints !== undefined;
	}

	/** Whether the machine has power, even if the server on it is still starting. */
	get isPoweredOn(): boolean {
		return this.#machine.isRunning && this.#bootCount > 0;
	}

	get isPaused(): boolean {
		return this.#machine.isPaused;
	}

	get isLeader(): boolean {
		return this.isUp && this.log?.state().role === "leader";
	}

	get gatedClock(): Clock {
		return this.#clock;
	}

	sessionEndMs(id: string): number | undefined {
		return this.#sessionEnds.get(id);
	}

	boot(): void {
		const world = this.#world;
		this.#bootCount++;
		this.#sessionEnds.clear();
		this.#machine = new Machine();
		this.#clock = this.#machine.clock(world.clock);
		this.log = undefined;
		this.endpoints = undefined;

		world.trace(`${this.id} boots`);
		void this.#start();
	}

	/** Cuts the server's power. */
	crash(): void {
		if (!this.isPoweredOn) return;
		this.#machine.stop();
		this.endpoints = undefined;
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

	async #start(): Promise<void> {
		const world = this.#world;
		const bootCount = this.#bootCount;
		const clock = this.#clock;
		const store = new StateStore({ wakeSlices: (slice) => void clock.after(0, slice), hashSecret: String });
		const observers: ((leads: boolean) => void)[] = [];

		const log = new EtcdLog<CommandResult>({
			self: this.#self,
			client: world.sabotage(world.etcd.client(() => this.#pickDelays(), clock)),
			prefix: "disco/dc1/",
			datacenter: "dc1",
			leaseMs,
			snapshotAfterEntries: 60,
			trailingEntries: 20,
			machine: this.#withInvariantChecks(createStateMachine(store)),
			clock,
			random: world.random,
			logger: silentLogger,
			onLeading: (leads) => {
				if (leads) world.invariants.recordElection(this.id, log.state().term);
				for (const observer of observers) observer(leads);
			},
		});
		this.log = log;

		try {
			await log.start();
		} catch (error) {
			const { code, message } = error as DiscoError;
			world.trace(`${this.id} does not start: ${message}`);
			// A lost batch is expected to prevent the start. Keep restarting the server, as a service manager would, until
			// the leader has written a snapshot.
			if (code === "LOG_CORRUPT" && world.hasLostBatches) clock.after(restartMs, () => this.boot());
			else world.invariants.reportViolation(`${this.id} does not start: ${message}`);
			return;
		}
		if (this.#bootCount !== bootCount) return;

		this.store = store;
		// The endpoints observe only changes that are applied from now on, so they do not know about earlier lock-delays.
		this.stateSinceMs = world.clock.monotonicMs();
		this.endpoints = openEndpoints(world, {
			server: this,
			store,
			log,
			clock,
			leaderAddress: () => log.leader()?.address ?? "",
			leadership: {
				isLeader: () => log.state().role === "leader",
				observe: (observer) => void observers.push(observer),
			},
		});

		store.observe({
			sessionEnded: ({ session, keys }) => {
				if (keys.length > 0) this.#sessionEnds.set(session.id, world.clock.monotonicMs());
			},
			onRestored: () => {
				this.stateSinceMs = world.clock.monotonicMs();
			},
		});
	}

	/** Picks the network delays for one call to etcd. Some requests arrive only after the caller has given up. */
	#pickDelays(): Latency {
		const { weather } = this.#world;
		const oneWayDelayMs = () => {
			const delayMs = weather.stream(this.id, "etcd");
			if (delayMs === undefined) return Number.POSITIVE_INFINITY;
			if (this.#world.chance(this.#world.lateRate)) return this.#world.between(500, 6_000);
			return delayMs + (this.#world.chance(weather.faults.lossRate) ? retransmitMs : 0);
		};

		const { etcdDelayMsMax } = this.#world;
		const workMs = etcdDelayMsMax === 0 ? 0 : this.#world.between(0, etcdDelayMsMax);
		const requestMs = oneWayDelayMs() + workMs;
		return { requestMs, replyMs: this.losesResponses ? Number.POSITIVE_INFINITY : oneWayDelayMs() };
	}

	/** Wraps a state machine so that each applied command is checked against the invariants. */
	#withInvariantChecks(machine: StateMachine<CommandResult>): StateMachine<CommandResult> {
		const { invariants, written } = this.#world;
		return {
			apply: (index, command) => {
				invariants.recordApplied(this.id, index, command);
				const value = writtenValue(command);
				if (value !== undefined) {
					const first = written.get(value) ?? index;
					if (first !== index)
						invariants.reportViolation(`exactly once: ${value} was written at ${first} and at ${index}`);
					written.set(value, index);
				}

				return machine.apply(index, command);
			},
			snapshot: () => machine.snapshot(),
			restore: (pieces, options) => machine.restore(pieces, options),
		};
	}
}

/**
 * Returns the value that a command writes to a key, if any. `runKeyClient` writes each value only once, so a value that
 * appears at two indexes means that a command was applied twice.
 */
function writtenValue(encoded: Uint8Array): string | undefined {
	const command = decodeCommand(encoded);
	if (command.kind !== "kv") return undefined;
	const { write } = command;
	return write.operation === "set" || write.operation === "cas" ? new TextDecoder().decode(write.value) : undefined;
}
