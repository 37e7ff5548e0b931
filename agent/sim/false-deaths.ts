import { between } from "../../lib/env/testing/index.ts";
import { swimPresets } from "../gossip/index.ts";
import { GossipPool } from "./gossip-pool.ts";
import { Simulation } from "./index.ts";

interface JamOptions {
	readonly seed: number;
	readonly nodeCount: number;
	/**
	 * Fraction of the members that are jammed, which means that their messages are held back while their timers keep
	 * running. The same members are jammed throughout the run.
	 */
	readonly jammedShare: number;
	/** How long each jam lasts. */
	readonly jamMs: number;
	/** The pause between two jams. It is too short for a suspected member's refutation to arrive. */
	readonly freeMs: number;
	readonly minutes: number;
	/** Whether Lifeguard is enabled. Without it, members neither track their own health nor give suspects more time. */
	readonly lifeguard: boolean;
}

/**
 * Measures how often healthy (unjammed) members are declared failed, per node and hour. `byAnyMember` counts the
 * declarations by all members, and `byHealthyMembers` only those by healthy members. It reproduces the anomaly from the
 * Lifeguard paper (Dadgar et al. 2018), in which messages are repeatedly held up while timers keep running.
 */
export async function measureFalseDeaths(
	options: JamOptions,
): Promise<{ readonly byAnyMember: number; readonly byHealthyMembers: number }> {
	const { seed, nodeCount, jammedShare, jamMs, freeMs, minutes, lifeguard } = options;
	const simulation = new Simulation({
		seed,
		faults: { delayMsMin: 1, delayMsMax: 5, lossRate: 0, duplicateRate: 0 },
		diskDelayMsMax: 0,
	});

	const swim = lifeguard ? swimPresets.lan : { ...swimPresets.lan, awarenessMax: 1, suspicionMaxTimeoutMult: 1 };
	const pool = new GossipPool({ simulation, nodeCount, swim });
	await pool.bootSettled();
	await simulation.run(31_000);

	const jammed = Array.from({ length: Math.round(nodeCount * jammedShare) }, (_, index) => index);
	for (const index of jammed) {
		const jam = () => {
			pool.jam(index);
			simulation.clock.after(jamMs, () => {
				pool.unjam(index);
				simulation.clock.after(freeMs, jam);
			});
		};
		simulation.clock.after(between(simulation.random, 0, jamMs), jam);
	}
	await simulation.run(minutes * 60_000);

	const jammedNames = new Set(jammed.map((index) => `node-${index}`));
	const falseAccusations = pool.accusations.filter(({ accused }) => !jammedNames.has(accused));
	const perNodeAndHour = (count: number) => count / nodeCount / (minutes / 60);
	return {
		byAnyMember: perNodeAndHour(falseAccusations.length),
		byHealthyMembers: perNodeAndHour(falseAccusations.filter(({ by }) => !jammedNames.has(by)).length),
	};
}
