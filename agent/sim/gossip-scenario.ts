import { between } from "../../lib/env/testing/index.ts";
import { type SwimSettings, swimPresets } from "../gossip/index.ts";
import { GossipPool } from "./gossip-pool.ts";
import { Simulation } from "./simulation.ts";

/**
 * The faults that a scenario can inject, in addition to the network's constant loss, duplication and delay. A member
 * can `crash` and restart, `pause`, or `leave` gracefully. `partition` splits the pool, `oneway` blocks one direction
 * between two members, and `clock` makes a member's wall clock jump.
 */
export const gossipFaults = ["crash", "pause", "partition", "oneway", "clock", "leave"] as const;
export type GossipFault = (typeof gossipFaults)[number];

export interface GossipScenario {
	readonly seed: number;
	readonly nodeCount: number;
	/** Packet loss rate, from 0 to 1. */
	readonly lossRate: number;
	readonly duplicateRate: number;
	readonly delayMsMax: number;
	readonly faults: readonly GossipFault[];
	/**
	 * Whether to start with a pool whose members already know each other (`GossipPool.bootSettled`) instead of forming
	 * one. Use this for large pools.
	 */
	readonly formed?: boolean;
	/** How long faults are injected. */
	readonly faultSeconds: number;
	readonly swim?: SwimSettings;
}

export interface GossipReport {
	/** Violated expectations; empty if the run was correct. */
	readonly violations: readonly string[];
	readonly traceHash: string;
	readonly eventCount: number;
	/** Number of times that a healthy member was declared failed. */
	readonly falseDeaths: number;
	readonly simulatedSeconds: number;
	readonly packetsPerNodeSecond: number;
	readonly bytesPerNodeSecond: number;
}

/**
 * Time that the pool has to recover after the faults end. It covers the longest suspicion timeout, reconnects, and
 * several push/pulls by every member.
 */
const settleSecondsMax = 300;

/**
 * Boots a pool, injects faults, repairs everything, and checks that the pool recovers. The same scenario always returns
 * the same report.
 */
export async function runGossipScenario(scenario: GossipScenario): Promise<GossipReport> {
	const run = new ScenarioRun(scenario);
	return run.run();
}

class ScenarioRun {
	readonly #scenario: GossipScenario;
	readonly #simulation: Simulation;
	readonly #pool: GossipPool;
	readonly #violations: string[] = [];
	readonly #firedEvents: { readonly name: string; readonly by: number }[] = [];
	/** When each fault ends, and the function that ends it. */
	readonly #repairs: { readonly atMs: number; readonly repair: () => Promise<void> | void }[] = [];
	/** Nodes that have never crashed or left. */
	readonly #stableNodes: Set<number>;
	/** Nodes that have left the pool gracefully. */
	readonly #leftNodes = new Set<number>();

	constructor(scenario: GossipScenario) {
		this.#scenario = scenario;
		const { seed, nodeCount, lossRate, duplicateRate, delayMsMax, swim = swimPresets.lan } = scenario;
		const faults = { delayMsMin: 1, delayMsMax, lossRate, duplicateRate };
		this.#simulation = new Simulation({ seed, faults, diskDelayMsMax: 0 });
		this.#pool = new GossipPool({ simulation: this.#simulation, nodeCount, swim });
		this.#stableNodes = new Set(Array.from({ length: nodeCount }, (_, index) => index));
	}

	async run(): Promise<GossipReport> {
		const { seed, faultSeconds, nodeCount, faults } = this.#scenario;
		await (this.#scenario.formed === true ? this.#pool.bootSettled() : this.#pool.bootAll());
		await this.#runUntil(() => this.#pool.isConverged(), 60, "the pool did not form");

		for (let second = 0; second < faultSeconds; second++) {
			await this.#runSecond(second);
			await this.#simulation.run(1000);
		}

		for (const { repair } of this.#repairs.splice(0)) await repair();
		this.#simulation.weather.heal();
		await this.#runUntil(() => this.#hasRecovered(), settleSecondsMax, "the pool did not recover");

		this.#checkEvents();
		const falseDeaths = this.#pool.accusations.filter(({ isFalse }) => isFalse).length;
		// Pauses and partitions can make a healthy member look dead, so check for false deaths only in scenarios without
		// them.
		const forbidsFalseDeaths = faults.every((fault) => fault === "clock" || fault === "leave" || fault === "crash");
		if (forbidsFalseDeaths && falseDeaths > 0)
			this.#violations.push(`${falseDeaths} healthy members were declared failed`);

		const simulatedSeconds = this.#simulation.clock.monotonicMs() / 1000;
		const { packets, bytes } = this.#pool.sent();
		return {
			violations: this.#violations.map((text) => `seed ${seed}: ${text}`),
			eventCount: this.#simulation.eventCount,
			traceHash: this.#simulation.traceHash(),
			falseDeaths,
			simulatedSeconds,
			packetsPerNodeSecond: packets / nodeCount / simulatedSeconds,
			bytesPerNodeSecond: bytes / nodeCount / simulatedSeconds,
		};
	}

	/** Ends the faults that are due, fires an event every five seconds, and sometimes injects a new fault. */
	async #runSecond(second: number): Promise<void> {
		const nowMs = this.#simulation.clock.monotonicMs();
		const due = this.#repairs.filter(({ atMs }) => atMs <= nowMs);
		for (const entry of due) {
			this.#repairs.splice(this.#repairs.indexOf(entry), 1);
			await entry.repair();
		}

		if (second % 5 === 0) this.#fireEvent(second);

		const { faults } = this.#scenario;
		const { random } = this.#simulation;
		if (faults.length > 0 && random.next() < 0.4)
			this.#injectFault(faults[between(random, 0, faults.length - 1)] ?? "clock");
	}

	#fireEvent(second: number): void {
		const index = this.#pickNode();
		if (index === undefined) return;

		const name = `event-${second}`;
		this.#firedEvents.push({ name, by: index });
		this.#pool.members[index]?.serf.fire("test", new TextEncoder().encode(name));
	}

	#injectFault(fault: GossipFault): void {
		const index = this.#pickNode();
		const other = this.#pickNode();
		// Spare the first node, because the others join it.
		if (index === undefined || other === undefined || index === 0 || index === other) return;

		const { weather, random } = this.#simulation;
		const address = this.#pool.members[index]?.address ?? "";
		const durationMs = between(random, 500, 12_000);

		if (fault === "crash") {
			this.#stableNodes.delete(index);
			this.#pool.crash(index);
			this.#scheduleRepair(durationMs, async () => {
				await this.#pool.boot(index);
				this.#joinUntilDone(index);
			});
		} else if (fault === "pause") {
			this.#pool.pause(index);
			this.#scheduleRepair(durationMs, () => this.#pool.resume(index));
		} else if (fault === "partition") {
			const isolated = this.#pool.members.filter(() => random.next() < 0.3).map((member) => member.address);
			weather.cutOff(...isolated);
			this.#scheduleRepair(durationMs, () => weather.heal());
		} else if (fault === "oneway") {
			weather.block(address, this.#pool.members[other]?.address ?? "");
			this.#scheduleRepair(durationMs, () => weather.heal());
		} else if (fault === "clock") {
			this.#simulation.jumpClock(address, between(random, -3_600_000, 3_600_000));
		} else if (this.#leftNodes.size < this.#scenario.nodeCount / 4 && this.#canAnnounceLeave(index)) {
			// The remaining fault is `leave`. At most a quarter of the members leave.
			this.#stableNodes.delete(index);
			this.#leftNodes.add(index);
			void this.#pool.leave(index);
		}
	}

	/**
	 * Returns whether the node can reach enough members to announce that it is leaving. A member that leaves during a
	 * partition is later reported as failed.
	 */
	#canAnnounceLeave(index: number): boolean {
		if (!this.#simulation.weather.isFullyConnected) return false;
		const alive = this.#pool.members[index]?.serf.count("alive") ?? 0;
		return alive > this.#pool.running().length / 2;
	}

	#scheduleRepair(afterMs: number, repair: () => Promise<void> | void): void {
		this.#repairs.push({ atMs: this.#simulation.clock.monotonicMs() + afterMs, repair });
	}

	/** Retries the join until it succeeds, like `-retry-join`. */
	#joinUntilDone(index: number): void {
		void this.#pool.join(index, 0).then((joined) => {
			if (!joined && this.#pool.members[index]?.state === "running")
				this.#simulation.clock.after(1000, () => this.#joinUntilDone(index));
		});
	}

	/** Picks a random node. Returns undefined if that node is not running or is paused. */
	#pickNode(): number | undefined {
		const index = between(this.#simulation.random, 0, this.#scenario.nodeCount - 1);
		const member = this.#pool.members[index];
		return member?.state === "running" && !member.paused ? index : undefined;
	}

	/** Returns whether the members agree on who is alive and who has left, and have received all events. */
	#hasRecovered(): boolean {
		if (!this.#pool.isConverged()) return false;

		for (const index of this.#leftNodes) {
			const views = this.#pool.countStatusViews(`node-${index}`);
			// A member that was down when the node left may never have learned about it.
			if ([...views.keys()].some((status) => status !== "left" && status !== "unknown")) return false;
		}

		return this.#findMissedEvents().length === 0;
	}

	#findMissedEvents(): readonly string[] {
		// An event can be lost if its sender crashed or left right afterwards, so count only the events from stable nodes.
		const fired = this.#firedEvents.filter(({ by }) => this.#stableNodes.has(by));
		return [...this.#stableNodes].flatMap((index) => {
			const received = this.#pool.members[index]?.receivedEvents;
			return fired.flatMap(({ name }) => (received?.has(name) === true ? [] : [`node-${index} missed ${name}`]));
		});
	}

	/** Checks that every stable node received every event, and that no member received an event twice. */
	#checkEvents(): void {
		this.#violations.push(...this.#findMissedEvents().slice(0, 5));
		for (const { name, receivedEvents } of this.#pool.members)
			for (const [event, count] of receivedEvents)
				if (count > 1) this.#violations.push(`${name} received ${event} ${count} times`);
	}

	async #runUntil(condition: () => boolean, secondsMax: number, failure: string): Promise<void> {
		for (let second = 0; second < secondsMax; second++) {
			if (condition()) return;
			await this.#simulation.run(1000);
		}
		this.#violations.push(`${failure} within ${secondsMax} s`);
	}
}
