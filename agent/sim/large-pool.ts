import { shuffle } from "../../lib/env/index.ts";
import { type MemberStatus, type SerfEvent, swimPresets } from "../gossip/index.ts";
import { GossipPool, type PoolMember } from "./gossip-pool.ts";
import { Simulation } from "./simulation.ts";
import { type Spread, watchSpread } from "./spread.ts";

interface LargePoolScenario {
	readonly seed: number;
	readonly nodeCount: number;
	/** Packet loss rate, from 0 to 1. */
	readonly lossRate: number;
	/** The steps to run, in this order (default: all). */
	readonly steps?: readonly LargePoolStep[];
	readonly onStep?: (spread: Spread) => void;
}

/** The steps of a scenario: fire a user event, kill some members, make one leave, and join new ones. */
export const largePoolSteps = ["event", "kill", "leave", "join"] as const;
export type LargePoolStep = (typeof largePoolSteps)[number];

export interface LargePoolReport {
	/** Violated expectations; empty if the run was correct. */
	readonly violations: readonly string[];
	readonly spreads: readonly Spread[];
	readonly traceHash: string;
	readonly simulatedSeconds: number;
	readonly packetsPerNodeSecond: number;
	readonly bytesPerNodeSecond: number;
}

const newcomerCount = 3;
/**
 * Time limit for detecting a failure. It covers the longest suspicion timeout with 10,000 members and LAN settings (6 ×
 * 16 s), plus the time to raise the suspicion and to broadcast the result.
 */
const deathLimitMs = 130_000;

/**
 * Runs a scenario in a pool that is too large for its members to join one by one, so it starts fully formed
 * (`GossipPool.bootSettled`). The steps fire an event, kill 1% of the members, make one member leave, and join new
 * members with real push/pulls. Each step waits until all other members know about it.
 *
 * No healthy member may be declared failed, and every event must arrive everywhere exactly once. The same scenario
 * always returns the same report.
 */
export async function runLargePool(scenario: LargePoolScenario): Promise<LargePoolReport> {
	return new LargePoolRun(scenario).run();
}

class LargePoolRun {
	readonly #scenario: LargePoolScenario;
	readonly #simulation: Simulation;
	readonly #pool: GossipPool;
	readonly #violations: string[] = [];
	readonly #spreads: Spread[] = [];
	/** Number of members that reported each event, keyed by the event's kind and subject. */
	readonly #seen = new Map<string, number>();
	/**
	 * Members that were killed or have left, and so may be reported as failed. A member that left may be seen as failed
	 * for a moment, because SWIM's dead message can arrive before Serf's leave intent.
	 */
	readonly #gone = new Set<string>();

	constructor(scenario: LargePoolScenario) {
		this.#scenario = scenario;
		const { seed, nodeCount, lossRate } = scenario;
		const faults = { delayMsMin: 1, delayMsMax: 5, lossRate, duplicateRate: 0 };
		this.#simulation = new Simulation({ seed, faults, diskDelayMsMax: 0 });
		this.#pool = new GossipPool({ simulation: this.#simulation, nodeCount, swim: swimPresets.lan });
		this.#pool.onEvent = (member, event) => this.#onEvent(member, event);
	}

	async run(): Promise<LargePoolReport> {
		const { steps = largePoolSteps, seed, nodeCount } = this.#scenario;
		await this.#pool.bootSettled();
		await this.#simulation.run(3_000);

		for (const step of steps) {
			if (step === "event") await this.#fireEvent("first");
			else if (step === "kill") await this.#kill(Math.ceil(nodeCount / 100));
			else if (step === "leave") await this.#leave(nodeCount - 1);
			else await this.#join();
		}

		// Check that events still reach every member after all these steps.
		if (steps.length > 1) await this.#fireEvent("last");

		for (const { name, receivedEvents } of this.#pool.members)
			for (const [event, count] of receivedEvents)
				if (count > 1) this.#violations.push(`${name} received ${event} ${count} times`);

		const alive = this.#pool.running().length;
		for (const { name, serf } of this.#pool.running())
			if (serf.count("alive") !== alive)
				this.#violations.push(`${name} sees ${serf.count("alive")} of ${alive} members as alive`);

		const { packets, bytes } = this.#pool.sent();
		const simulatedSeconds = this.#simulation.clock.monotonicMs() / 1000;
		return {
			violations: this.#violations.slice(0, 20).map((text) => `seed ${seed}: ${text}`),
			spreads: this.#spreads,
			traceHash: this.#simulation.traceHash(),
			simulatedSeconds,
			packetsPerNodeSecond: packets / nodeCount / simulatedSeconds,
			bytesPerNodeSecond: bytes / nodeCount / simulatedSeconds,
		};
	}

	async #fireEvent(name: string): Promise<void> {
		const members = this.#pool.running();
		members[0]?.serf.fire(name, new TextEncoder().encode(name));
		const countSeen = this.#createCounter([`user ${name}`]);
		await this.#measureSpread(`an event (${name})`, countSeen, members.length, { stepMs: 10, limitMs: 30_000 });
	}

	async #kill(count: number): Promise<void> {
		// Spare the first node, which new members join, and the last, which leaves later.
		const indexes = Array.from({ length: this.#scenario.nodeCount - 2 }, (_, at) => at + 1);
		const killed = shuffle(indexes, this.#simulation.random).slice(0, count);
		const names = killed.map((index) => this.#pool.members[index]?.name ?? "");

		for (const name of names) this.#gone.add(name);
		for (const index of killed) this.#pool.crash(index);

		const countSeen = this.#createCounter(names.map((name) => `failed ${name}`));
		const expectedCount = count * this.#pool.running().length;
		await this.#measureSpread(`${count} killed members`, countSeen, expectedCount, {
			stepMs: 250,
			limitMs: deathLimitMs,
		});
	}

	/**
	 * Makes a member leave. A leave is announced twice: first as Serf's leave intent, then as SWIM's dead message. The
	 * few members that receive only the dead message treat it as a failure until their next push/pull, which can take 5
	 * minutes with 10,000 members. The original Serf behaves the same way.
	 */
	async #leave(index: number): Promise<void> {
		const name = this.#pool.members[index]?.name ?? "";
		this.#gone.add(name);
		void this.#pool.leave(index);

		const members = this.#pool.running();
		const countByStatus = (...statuses: readonly MemberStatus[]) =>
			members.filter(({ serf }) => statuses.includes(serf.statusOf(name) ?? "alive")).length;
		const countSeen = () => countByStatus("left", "failed");
		await this.#measureSpread("a leave", countSeen, members.length, { stepMs: 50, limitMs: 30_000 });

		const failed = countByStatus("failed");
		if (failed > 2 + members.length / 100) this.#violations.push(`${failed} members mistook a leave for a failure`);
	}

	async #join(): Promise<void> {
		const { nodeCount } = this.#scenario;
		const others = this.#pool.running().length;

		const names: string[] = [];
		for (let index = nodeCount; index < nodeCount + newcomerCount; index++) {
			await this.#pool.boot(index);
			names.push(this.#pool.members[index]?.name ?? "");
			void this.#pool.join(index, 0).then((joined) => {
				if (!joined) this.#violations.push(`node-${index} failed to join`);
			});
		}

		const countSeen = this.#createCounter(names.map((name) => `join ${name}`));
		// Every member, including the new ones, reports a join event for each new member.
		const expectedCount = newcomerCount * (others + newcomerCount);
		await this.#measureSpread(`${newcomerCount} new members`, countSeen, expectedCount, {
			stepMs: 50,
			limitMs: 60_000,
		});
	}

	/** Returns a function that counts how often these events were seen. */
	#createCounter(keys: readonly string[]): () => number {
		return () => keys.reduce((sum, key) => sum + (this.#seen.get(key) ?? 0), 0);
	}

	/** Advances time until all members have seen a change, and records how fast it spread. */
	async #measureSpread(
		description: string,
		countSeen: () => number,
		expectedCount: number,
		timing: { readonly stepMs: number; readonly limitMs: number },
	): Promise<void> {
		const world = { simulation: this.#simulation, pool: this.#pool };
		const spread = await watchSpread(world, { description, countSeen, expectedCount, ...timing });
		if (countSeen() !== expectedCount)
			this.#violations.push(`${description}: seen ${countSeen()} times instead of ${expectedCount}`);
		this.#spreads.push(spread);
		this.#scenario.onStep?.(spread);
	}

	#onEvent(member: PoolMember, event: SerfEvent): void {
		const subject = "member" in event ? event.member.name : event.name;
		if (event.kind === "failed" && !this.#gone.has(subject))
			this.#violations.push(`${member.name} wrongly declared ${subject} failed`);

		// Do not count the events of a member that has left, which still receives messages for a while.
		if (member.state !== "running") return;
		const key = `${event.kind} ${subject}`;
		this.#seen.set(key, (this.#seen.get(key) ?? 0) + 1);
	}
}
