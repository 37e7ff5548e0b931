import type { Clock } from "../../lib/env/index.ts";
import type { InstanceProbe } from "../../protocol/api/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import { type Reading, readingKey } from "../plan/readings.ts";
import { type BalancerView, readBalancers } from "./balancers.ts";

/** The minimum time between probe rounds. It limits how often each balancer probes an application. */
const roundMsMin = 400;

/** Makes each round's token unique within this process. */
let rounds = 0;

/**
 * Makes the balancers probe instances repeatedly, without ever blocking on a probe. Probing happens in rounds: a
 * balancer probes each instance once per token, so we poll with the same token until all results are in, and then
 * create a new one.
 */
export class Prober {
	readonly #agent: DeployAgent;
	readonly #clock: Clock;
	readonly #results = new Map<string, InstanceProbe>();
	#round = { token: "", startMs: Number.NEGATIVE_INFINITY, isOver: true };

	constructor(agent: DeployAgent, clock: Clock) {
		this.#agent = agent;
		this.#clock = clock;
	}

	/**
	 * Returns the readings that `isSelected` accepts, each with its latest finished probe. A probe is therefore `pending`
	 * only until the first one has finished. The next round does not begin until the probes that `isAwaited` accepts have
	 * finished.
	 */
	async read(
		services: readonly string[],
		isSelected: (reading: Reading) => boolean,
		isAwaited: (reading: Reading) => boolean = () => true,
	): Promise<BalancerView> {
		if (services.length === 0) return readBalancers(this.#agent, services);

		const startMs = this.#clock.monotonicMs();
		if (this.#round.isOver && startMs - this.#round.startMs >= roundMsMin)
			this.#round = { token: `${Math.round(this.#clock.nowMs())}-${++rounds}`, startMs, isOver: false };

		const view = await readBalancers(this.#agent, services, this.#round.token);
		if (!view.isComplete) return view;

		const readings = view.readings.filter(isSelected);
		this.#round.isOver = !readings.filter(isAwaited).some(({ Probe }) => Probe?.State === "pending");
		return { ...view, readings: readings.map((reading) => this.#withLatestResult(reading)) };
	}

	#withLatestResult(reading: Reading): Reading {
		const { Probe } = reading;
		if (Probe === undefined) return reading;

		if (Probe.State !== "pending") this.#results.set(readingKey(reading), Probe);
		return { ...reading, Probe: this.#results.get(readingKey(reading)) ?? Probe };
	}
}
