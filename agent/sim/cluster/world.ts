import { createHash } from "node:crypto";
import type { Clock, Disk, Random } from "../../../lib/env/index.ts";
import { between, FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import type { Peer, RaftTransport, Rules, Timings } from "../../raft/index.ts";
import { type NetworkFaults, SimulatedWeather } from "../weather.ts";
import { Invariants } from "./invariants.ts";
import type { Workload } from "./workloads.ts";

/** Bugs that a test can plant in the code, to check that the simulation finds them. */
export interface Sabotage {
	/** Replaces Raft's safety rules. */
	readonly rules?: Rules;
	/** Wraps the log's disk. */
	readonly disk?: (disk: Disk, clock: Clock) => Disk;
	/**
	 * Overrides how long a leader stays the leader without contact with its followers. A long timeout is not a bug in
	 * itself, but it exposes any code that trusts such a leader, because clients then read stale data.
	 */
	readonly leaderLeaseTimeoutMs?: number;
	/** Replaces the clock of a server. */
	readonly clock?: (clock: Clock) => Clock;
	/** Makes a server accept entries from the leader of an earlier term. */
	readonly obeysOldTerms?: boolean;
	/** Makes a leader serve reads without confirming that it is still the leader. */
	readonly unverifiedReads?: boolean;
	/** Counts a reply from a server that lost its data as coming from the previous server at that address. */
	readonly trustsAddresses?: boolean;
	/** Makes a server that lost its data vote like any other. */
	readonly hidesCatchingUp?: boolean;
	/** Makes a restarted server apply its log through the stored commit index, whatever the term of its entry there. */
	readonly ignoresCommitTerm?: boolean;
}

export interface WorldOptions {
	readonly seed: number;
	readonly serverCount: number;
	/** Number of servers that form the cluster at the start; the others wait to be added (default: all). */
	readonly initialServerCount?: number;
	readonly sabotage?: Sabotage | undefined;
	/** Maximum number of entries in one call between servers (default: the same as in real servers). */
	readonly appendEntriesMax?: number | undefined;
}

/** Consul's timings with `raft_multiplier` set to 1. */
export const timings: Timings = {
	heartbeatTimeoutMs: 1000,
	electionTimeoutMs: 1000,
	leaderLeaseTimeoutMs: 500,
	commitTimeoutMs: 50,
	callTimeoutMs: 10_000,
};

/**
 * Maximum drift of a server's clock, as a fraction of the elapsed time. Real clocks are a hundred times more accurate.
 */
export const clockErrorMax = 0.01;

/** Normal network conditions. */
const goodWeather: NetworkFaults = { delayMsMin: 1, delayMsMax: 10, lossRate: 0.001, duplicateRate: 0 };

/** The part of a server that the simulated network uses. */
export interface NetworkNode {
	/** Name of the machine. */
	readonly id: string;
	/** The server's Raft ID and address. */
	readonly peer: Peer;
	/** Number of boots so far. Callers compare it to detect that the server has restarted. */
	readonly bootCount: number;
	readonly isUp: boolean;
	/** A clock whose timers are held back while the server is paused, and dropped when it crashes. */
	readonly gatedClock: Clock;
	// Handles a Raft call. `state` is the content of a snapshot.
	handle(request: Call["request"], state?: AsyncIterable<Uint8Array>): ReturnType<RaftTransport["call"]>;
}

export type Call = Parameters<RaftTransport["call"]>[0];

/** Simulates time and the network between the servers. One seed determines everything. */
export class World {
	readonly options: WorldOptions;
	readonly clock = new FakeClock();
	readonly random: Random;
	/** The network conditions: delay, loss and partitions. */
	readonly weather: SimulatedWeather;
	readonly invariants: Invariants;
	/** Whether calls can arrive out of order or twice. TCP never does this, but Raft must tolerate it. */
	readonly isUnordered: boolean;
	readonly #trace = createHash("sha256");
	eventCount = 0;
	/** The servers, keyed by address. */
	readonly networkNodes = new Map<string, NetworkNode>();
	/** The additional workloads of this run. They must be set before the servers start. */
	workloads: readonly Workload[] = [];

	constructor(options: WorldOptions) {
		this.options = options;
		this.random = fakeRandom(options.seed);
		this.isUnordered = options.seed % 4 === 0;
		this.weather = new SimulatedWeather(this.random, goodWeather);
		this.invariants = new Invariants((text) => this.trace(text));
	}

	between(low: number, high: number): number {
		return between(this.random, low, high);
	}

	/** Returns true with the given probability. */
	chance(probability: number): boolean {
		return this.random.next() < probability;
	}

	pick<Item>(items: readonly Item[]): Item {
		const item = items[this.between(0, items.length - 1)];
		if (item === undefined) throw new Error("cannot pick from an empty list");
		return item;
	}

	resetWeather(): void {
		this.weather.change(goodWeather);
	}

	/** Resolves after `ms` of simulated time. */
	sleep(ms: number): Promise<void> {
		return new Promise((resolve) => {
			this.clock.after(ms, resolve);
		});
	}

	/** Advances the simulated time. After each timer, pending promise callbacks run before the next timer fires. */
	async run(ms: number): Promise<void> {
		const untilMs = this.clock.monotonicMs() + ms;
		await flushPromises();
		while ((this.clock.nextDueMs ?? Number.POSITIVE_INFINITY) <= untilMs) {
			this.clock.runNext();
			await flushPromises();
		}
		this.clock.advance(untilMs - this.clock.monotonicMs());
	}

	/** Records an event. A second run with the same seed must have the same events at the same times. */
	trace(event: string): void {
		this.eventCount++;
		const line = `${this.clock.monotonicMs().toFixed(2)} ${event}\n`;
		this.#trace.update(line);
		if (process.env["SIM_TRACE"] !== undefined) process.stdout.write(line);
	}

	/** Returns the hash of the events so far. A run that has ended at a violation may still record a few more. */
	traceHash(): string {
		return this.#trace.copy().digest("hex");
	}
}

/**
 * Resolves after all pending promise callbacks have run. `nextTick` does this at a tenth of the cost of an event loop
 * turn.
 */
function flushPromises(): Promise<void> {
	return new Promise((resolve) => process.nextTick(resolve));
}
