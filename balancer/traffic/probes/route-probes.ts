import type { Clock } from "../../../lib/env/index.ts";
import { InstanceProbes, type Suspicion } from "./instance-probes.ts";
import type { Prober, ProbeTarget } from "./prober.ts";

/** An instance that gets requests, or would get them if it were not ejected. */
export interface ProbedInstance extends ProbeTarget {
	readonly name: string;
}

/** The probes of one route. If an instance behaves differently than before, its siblings are probed for comparison. */
export class RouteProbes {
	readonly #clock: Clock;
	readonly #prober: Pick<Prober, "probe">;
	readonly #onResult: () => void;
	/** Keyed by an ID that changes when the instance is replaced. */
	readonly #instances = new Map<string, { target: ProbedInstance; readonly probes: InstanceProbes }>();

	constructor(clock: Clock, prober: Pick<Prober, "probe">, onResult: () => void) {
		this.#clock = clock;
		this.#prober = prober;
		this.#onResult = onResult;
	}

	/** Sets the current instances, keyed by ID, and stops probing the others. */
	follow(targets: ReadonlyMap<string, ProbedInstance>): void {
		for (const [id, { probes }] of this.#instances) {
			if (targets.has(id)) continue;
			probes.stop();
			this.#instances.delete(id);
		}

		for (const [id, target] of targets) {
			const probes = this.#instances.get(id)?.probes ?? this.#create(id, target.key);
			this.#instances.set(id, { target, probes });
		}
	}

	get(id: string): InstanceProbes | undefined {
		return this.#instances.get(id)?.probes;
	}

	get all(): readonly { readonly id: string; readonly name: string; readonly probes: InstanceProbes }[] {
		return [...this.#instances].map(([id, { target, probes }]) => ({ id, name: target.name, probes }));
	}

	/** Schedules a probe. An instance whose probes are failing is skipped, because it is probed again anyway. */
	suspect(id: string, suspicion: Suspicion): void {
		const probes = this.get(id);
		if (probes?.failures === 0) probes.suspect(suspicion);
	}

	suspectAll(suspicion: Suspicion, except?: string): void {
		for (const id of this.#instances.keys()) if (id !== except) this.suspect(id, suspicion);
	}

	#create(id: string, key: string): InstanceProbes {
		const target: ProbeTarget = {
			key,
			request: () => this.#instances.get(id)?.target.request(),
			redirect: (from, location) => this.#instances.get(id)?.target.redirect(from, location),
		};

		return new InstanceProbes({
			clock: this.#clock,
			send: (reason) => this.#prober.probe(target, reason),
			onAnomaly: (suspicion) => this.suspectAll(suspicion, id),
			onResult: this.#onResult,
		});
	}
}
