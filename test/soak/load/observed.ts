import { Contenders } from "../../cluster/contenders.ts";
import { Histories } from "../../cluster/histories.ts";
import { managementToken, type SoakAgent } from "../world.ts";
import type { Load } from "./load.ts";

/**
 * Clients that read and write the same keys through all agents. Their history must be linearizable. `pause` lengthens
 * their pauses.
 */
export function registers(agents: readonly SoakAgent[], pause: number): Load {
	const histories = new Histories("history", agents, {
		readPauseMs: 150 * pause,
		writePauseMs: 400 * pause,
		token: managementToken,
	});
	return {
		name: "history",
		stop: () => histories.stop(),
		wrong: async () =>
			histories.impossible().map((history) => `no order of the operations explains ${JSON.stringify(history)}`),
		get resultCount() {
			return histories.readCount;
		},
		toString: () => `${histories.readCount} reads`,
	};
}

/** Programs that compete for a lock, one per agent. */
export function lock(agents: readonly SoakAgent[], pause: number): Load {
	const contenders = new Contenders("lock", agents, 300 * pause);
	return {
		name: "lock",
		stop: () => contenders.stop(),
		wrong: async () => contenders.overlaps().map((both) => `${both} had the lock at the same time`),
		get resultCount() {
			return contenders.holds.length;
		},
		toString: () => `held ${contenders.holds.length} times`,
	};
}
