import type { Random } from "../../lib/env/index.ts";
import { between } from "../../lib/env/testing/index.ts";

/**
 * Agents that may be killed or restarted. The others run from the upgrade to the end, so that slow memory leaks show
 * up, but they can still be frozen and cut off.
 */
export const killableAgents = ["s1", "s2", "d1"] as const;
const all = ["s1", "s2", "s3", "c1", "d1"] as const;
/** `leader` is whichever server leads when the fault begins. */
export type Target = (typeof all)[number] | "leader";

export type Fault =
	/** Stops the process, and starts it again after `forMs`. */
	| { readonly kind: "kill" | "restart"; readonly target: (typeof killableAgents)[number]; readonly forMs: number }
	/** Suspends the process for a while, like a virtual machine that is being migrated. */
	| { readonly kind: "freeze"; readonly target: Target; readonly forMs: number }
	/** Drops all packets to and from the agent. */
	| { readonly kind: "cut off"; readonly target: Target; readonly forMs: number }
	/** The agent does not receive packets, but the others receive its packets. */
	| { readonly kind: "deafen"; readonly target: Target; readonly forMs: number }
	| { readonly kind: "lose packets"; readonly lossPercent: number; readonly delayMs: number; readonly forMs: number }
	/** Docker's API is interrupted. */
	| { readonly kind: "disturb docker"; readonly forMs: number }
	/** The agent reads its configuration again. */
	| { readonly kind: "reload"; readonly target: (typeof all)[number]; readonly forMs: 0 };

/**
 * Yields faults forever. The same random numbers result in the same faults. Each kind appears once before any is
 * repeated.
 */
export function* faults(random: Random): Generator<Fault, never, undefined> {
	const one = <T>(from: readonly T[]): T => from[between(random, 0, from.length - 1)] as T;
	const target = () => one([...all, "leader", "leader", "leader"] as const);
	const makers: readonly (() => Fault)[] = [
		() => ({ kind: "kill", target: one(killableAgents), forMs: between(random, 0, 6_000) }),
		() => ({ kind: "restart", target: one(killableAgents), forMs: between(random, 0, 3_000) }),
		() => ({ kind: "freeze", target: target(), forMs: between(random, 500, 12_000) }),
		() => ({ kind: "cut off", target: target(), forMs: between(random, 1_000, 12_000) }),
		() => ({ kind: "deafen", target: target(), forMs: between(random, 1_000, 10_000) }),
		() => ({
			kind: "lose packets",
			lossPercent: between(random, 2, 20),
			delayMs: between(random, 0, 60),
			forMs: between(random, 3_000, 12_000),
		}),
		() => ({ kind: "disturb docker", forMs: between(random, 1_000, 10_000) }),
		() => ({ kind: "reload", target: one(all), forMs: 0 }),
	];

	for (;;) {
		const left = [...makers];
		while (left.length > 0) yield (left.splice(between(random, 0, left.length - 1), 1)[0] as () => Fault)();
	}
}

export function describeFault(fault: Fault): string {
	const seconds = fault.forMs > 0 ? ` for ${(fault.forMs / 1000).toFixed(1)} s` : "";
	if (fault.kind === "lose packets")
		return `lose ${fault.lossPercent}% of packets, delay ${fault.delayMs} ms${seconds}`;
	if (fault.kind === "disturb docker") return `${fault.kind}${seconds}`;
	return `${fault.kind} ${fault.target}${seconds}`;
}
