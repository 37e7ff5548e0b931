import type { ServiceEntry } from "../../../protocol/api/index.ts";

/** An instance that connections may go to. */
export interface Target {
	/** `NODE/SERVICE-ID`. */
	readonly id: string;
	readonly host: string;
	readonly port: number;
	/** At least 1. An instance with weight 2 gets twice as many connections as one with weight 1. */
	readonly weight: number;
}

/** Spreads connections over the instances of one service. */
export interface Balancer {
	/** Replaces the instances. The counts of open connections are kept. */
	update(targets: readonly Target[]): void;
	/**
	 * Returns the instance with the fewest connections for its weight, excluding those in `tried`. Ties are broken at
	 * random. An instance that was recently unreachable is chosen only if no other is left.
	 */
	choose(tried: ReadonlySet<string>): Target | undefined;
	/** Counts a new connection to an instance. */
	recordOpened(id: string): void;
	/** Stops counting a connection that has closed. */
	closed(id: string): void;
	/** Marks an instance that could not be reached; it is avoided for a while. */
	failed(id: string): void;
}

/** How long an instance that could not be reached is avoided. */
const avoidMs = 5_000;

/**
 * Returns the instances that may receive connections: those whose checks all pass or, if there are none, those with
 * warnings. Draining and maintenance are critical checks, so such instances get no new connections.
 */
export function selectTargets(entries: readonly ServiceEntry[]): readonly Target[] {
	const withStatus = (status: "passing" | "warning") =>
		entries.flatMap(({ Node, Service, Checks }) => {
			if (worstStatus(Checks) !== status) return [];

			const weight = status === "passing" ? Service.Weights?.Passing : Service.Weights?.Warning;
			return {
				id: `${Node.Node}/${Service.ID}`,
				host: Service.Address === "" ? Node.Address : Service.Address,
				port: Service.Port,
				weight: Math.max(1, weight ?? 1),
			};
		});

	const passing = withStatus("passing");
	return passing.length > 0 ? passing : withStatus("warning");
}

function worstStatus(checks: ServiceEntry["Checks"]): "critical" | "warning" | "passing" {
	const statuses = checks.map(({ Status }) => Status);
	if (statuses.includes("critical")) return "critical";
	return statuses.includes("warning") ? "warning" : "passing";
}

export function createBalancer(nowMs: () => number, random: () => number): Balancer {
	let targets: readonly Target[] = [];
	const openCounts = new Map<string, number>();
	const avoidedUntilMs = new Map<string, number>();

	return {
		update(next) {
			targets = next;
			const known = new Set(next.map(({ id }) => id));
			for (const id of avoidedUntilMs.keys()) if (!known.has(id)) avoidedUntilMs.delete(id);
		},

		choose(tried) {
			const untried = targets.filter(({ id }) => !tried.has(id));
			const reachable = untried.filter(({ id }) => (avoidedUntilMs.get(id) ?? 0) <= nowMs());
			const candidates = reachable.length > 0 ? reachable : untried;

			// Include the new connection in each load, so that weights also matter while all instances are idle.
			const loads = candidates.map(({ id, weight }) => ((openCounts.get(id) ?? 0) + 1) / weight);
			const least = Math.min(...loads);
			const leastLoaded = candidates.filter((_, index) => loads[index] === least);
			return leastLoaded[Math.floor(random() * leastLoaded.length)];
		},

		recordOpened: (id) => void openCounts.set(id, (openCounts.get(id) ?? 0) + 1),

		closed(id) {
			const remaining = (openCounts.get(id) ?? 0) - 1;
			if (remaining > 0) openCounts.set(id, remaining);
			else openCounts.delete(id);
		},

		failed: (id) => void avoidedUntilMs.set(id, nowMs() + avoidMs),
	};
}
