import type { Outcome, Site } from "./site.ts";
import { cut } from "./streams.ts";
import type { Kind } from "./visitors.ts";

/** A request or a stream that has ended. */
export interface Visit extends Outcome {
	readonly kind: Kind;
	readonly site: Site;
	/** The time at which it began, as a `Date.now` value. */
	readonly atMs: number;
	readonly durationMs: number;
	/** The ID of a POST. */
	readonly order?: string | undefined;
}

export interface CrowdReport {
	/** The number of requests and streams that have ended, and how many of them failed. */
	readonly visits: number;
	readonly failed: number;
	/** Counts everything that went wrong by `KIND: REASON`, including POSTs that arrived twice or never. */
	readonly failures: Readonly<Record<string, number>>;
	/** Describes the first failed visits with their times and sites, for comparison with logs. */
	readonly details: string;
	/** The number of POSTs that arrived more than once. It is known only after the stop of a crowd with `deliveries`. */
	readonly doubled?: number | undefined;
	/** The number of successful visits of each kind. */
	readonly succeeded: Readonly<Partial<Record<Kind, number>>>;
	/** The instances and versions that have responded, in the order of their first success. */
	readonly instances: readonly string[];
	readonly versions: readonly string[];
	/** The version of the last successful request, and the number of successes that it has had in a row. */
	readonly streak: { readonly version?: string | undefined; readonly count: number };
	/** The number of requests that were not sent because of `openMax`. */
	readonly heldBack: number;
}

const detailsMax = 20;

/** Adds up the visits of a crowd. */
export class Tally {
	heldBack = 0;
	#failed: Visit[] = [];
	readonly #succeeded: Partial<Record<Kind, number>> = {};
	readonly #instances = new Set<string>();
	readonly #versions = new Set<string>();
	#streak: CrowdReport["streak"] = { count: 0 };
	readonly #orders = new Map<string, { readonly kind: Kind; readonly isConfirmed: boolean }>();
	/** The failures that belong to no single visit. */
	readonly #problems: string[] = [];
	#doubled: number | undefined;

	add(visit: Visit): void {
		const { kind, order, failure, responder, status } = visit;
		if (order !== undefined) this.#orders.set(order, { kind, isConfirmed: failure === undefined });
		if (failure !== undefined) {
			this.#failed.push(visit);
			return;
		}

		const version = responder?.version;
		this.#succeeded[kind] = (this.#succeeded[kind] ?? 0) + 1;
		if (responder !== undefined) this.#instances.add(responder.instance);
		if (version !== undefined) this.#versions.add(version);

		// A stream names the version at which it began, which may be long ago.
		if (status === 101 || kind === "eventStream") return;
		this.#streak = { version, count: version === this.#streak.version ? this.#streak.count + 1 : 1 };
	}

	addProblem(problem: string): void {
		this.#problems.push(problem);
	}

	/** Counts the cut streams of these instances as successes, because a killed instance cannot say goodbye. */
	excuse(killed: readonly string[]): void {
		const failed = this.#failed;
		this.#failed = [];

		for (const visit of failed) {
			if (visit.failure === cut && killed.includes(visit.responder?.instance ?? "")) {
				this.add({ ...visit, failure: undefined });
			} else this.#failed.push(visit);
		}
	}

	/** Compares the orders with those that the instances have received. Orders of other crowds are ignored. */
	checkDeliveries(delivered: readonly string[]): void {
		const counts = countEach(delivered);
		this.#doubled = 0;

		for (const [order, { kind, isConfirmed }] of this.#orders) {
			const count = counts[order] ?? 0;
			if (count === 0 && isConfirmed) this.addProblem(`${kind}: confirmed, but never arrived`);
			if (count <= 1) continue;
			this.#doubled++;
			this.addProblem(`${kind}: arrived twice`);
		}
	}

	report(): CrowdReport {
		const reasons = this.#failed.map(({ kind, failure }) => `${kind}: ${failure}`);
		const successes = Object.values(this.#succeeded).reduce((sum, count) => sum + count, 0);
		return {
			visits: successes + reasons.length,
			failed: reasons.length,
			failures: countEach([...reasons, ...this.#problems]),
			details: this.#failed.slice(0, detailsMax).map(describe).join("\n"),
			doubled: this.#doubled,
			succeeded: { ...this.#succeeded },
			instances: [...this.#instances],
			versions: [...this.#versions],
			streak: this.#streak,
			heldBack: this.heldBack,
		};
	}
}

function countEach(texts: readonly string[]): Record<string, number> {
	const counts: Record<string, number> = {};
	for (const text of texts) counts[text] = (counts[text] ?? 0) + 1;
	return counts;
}

function describe({ atMs, durationMs, kind, site, failure, responder }: Visit): string {
	const from = responder === undefined ? "" : ` from ${responder.instance}`;
	const when = `${new Date(atMs).toISOString()} + ${Math.round(durationMs)} ms`;
	return `${when}: ${kind} for ${site.url} at ${site.address}: ${failure}${from}`;
}
