import type { Clock } from "../../lib/env/index.ts";
import type { ToolChange, TraceStepName } from "../api/index.ts";
import { changesMax } from "./state-update.ts";

/**
 * Records the timing of the most recent service changes that a tool, such as disco-template or disco-registrator, has
 * handled. Time arguments come from `clock.monotonicMs()`.
 */
export class ChangeLog {
	readonly #clock: Clock;
	#changes: readonly ToolChange[] = [];

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Returns the changes, oldest first. The list and its entries are replaced, never modified. */
	get changes(): readonly ToolChange[] {
		return this.#changes;
	}

	/**
	 * Adds a change with consecutive steps. `timesMs` holds the start of the first step, followed by the end of each
	 * step. Returns a function that appends another step, which ends at the time of the call.
	 */
	add(
		change: Partial<Omit<ToolChange, "Steps">> & Pick<ToolChange, "Service">,
		names: readonly TraceStepName[],
		timesMs: readonly number[],
	): (name: TraceStepName) => void {
		const offsetMs = this.#clock.nowMs() - this.#clock.monotonicMs();
		const toEpochUs = (ms: number) => Math.round((offsetMs + ms) * 1000);

		let entry: ToolChange = {
			Instance: "",
			Target: "",
			Since: 0,
			Index: 0,
			...change,
			Steps: names.map((Name, at) => ({
				Name,
				StartUs: toEpochUs(timesMs[at] ?? 0),
				EndUs: toEpochUs(timesMs[at + 1] ?? 0),
			})),
		};
		this.#changes = [...this.#changes.slice(1 - changesMax), entry];

		return (name) => {
			const previousEndUs = entry.Steps.at(-1)?.EndUs ?? toEpochUs(this.#clock.monotonicMs());
			const endUs = Math.max(previousEndUs, toEpochUs(this.#clock.monotonicMs()));
			const extended = { ...entry, Steps: [...entry.Steps, { Name: name, StartUs: previousEndUs, EndUs: endUs }] };

			this.#changes = this.#changes.map((each) => (each === entry ? extended : each));
			entry = extended;
		};
	}
}
