import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { ChangeLog } from "../../protocol/tools/change-log.ts";
import type { Dependency } from "../dependencies/index.ts";
import type { Rendering, RunnerTemplate } from "../runner/index.ts";

/** Maximum number of dependencies that are tracked. */
const dependenciesMax = 10_000;

/** The catalog index of a response, and the monotonic time at which it arrived. */
interface Received {
	readonly index: number;
	readonly atMs: number;
}

interface Responses {
	readonly newest: Received;
	readonly previous: Received | undefined;
}

/**
 * Measures the time from an agent's response until the affected files are written and their command has finished. The
 * agent shows these times in `disco trace`.
 */
export class ChangeTimes {
	readonly #clock: Clock;
	readonly log: ChangeLog;
	/** The last two responses for each service dependency. */
	readonly #received = new BoundedMap<string, Responses>({ entriesMax: dependenciesMax });

	constructor(clock: Clock) {
		this.#clock = clock;
		this.log = new ChangeLog(clock);
	}

	/** Records that a response with this index has arrived for a dependency. Only services are tracked. */
	received({ id, use }: Dependency, index: number): void {
		if (use?.Kind !== "service") return;
		const previous = this.#received.peek(id)?.newest;
		this.#received.set(id, { newest: { index, atMs: this.#clock.monotonicMs() }, previous });
	}

	/** Records that every HAProxy has received a backend's servers. Times come from the clock's `monotonicMs`. */
	recordApplied(change: {
		readonly dependency: Dependency;
		readonly backend: string;
		readonly since: number;
		readonly index: number;
		readonly receivedMs: number;
	}): void {
		const { since: Since, index: Index, backend: Target } = change;
		const { use } = change.dependency;
		// A `since` of 0 marks the initial state, which is not a change.
		if (use?.Kind !== "service" || Since === 0) return;

		this.log.add(
			{ Service: use.Name, Since, Index, Target },
			["runtime"],
			[change.receivedMs, this.#clock.monotonicMs()],
		);
	}

	/** Wraps a template so that its changes are measured. `target` is its destination. */
	withTiming(template: RunnerTemplate, target: string): RunnerTemplate {
		/** The index of each dependency when the template was last written. */
		const written = new BoundedMap<string, number>({ entriesMax: dependenciesMax });
		let executionStartedAtMs = 0;
		let used: Rendering["used"] = [];
		// For each change in the last write, a function that adds the command's completion time to its log entry.
		let commandRecorders: ((name: "command") => void)[] = [];

		return {
			...template,
			template: {
				...template.template,
				execute: async (lookup, pacer) => {
					executionStartedAtMs = this.#clock.monotonicMs();
					const rendering = await template.template.execute(lookup, pacer);
					used = rendering.used;
					return rendering;
				},
			},
			write: async (...args) => {
				const result = await template.write(...args);

				commandRecorders = [];
				for (const { id, use } of used) {
					// Find the response that this text was rendered from. One that arrived during the execution will only be used
					// by the next execution.
					const responses = this.#received.peek(id);
					const wasNewestUsed = responses !== undefined && responses.newest.atMs <= executionStartedAtMs;
					const response = wasNewestUsed ? responses.newest : responses?.previous;
					if (response === undefined || response.atMs > executionStartedAtMs) continue;

					const since = written.peek(id);
					if (since === response.index) continue;
					written.set(id, response.index);

					if (since === undefined || response.index < since) continue;

					// An empty range matches no trace, but tells `disco deploy` that the file has nothing to load.
					const range = { since: result.changed ? since : response.index, ...response };
					const recorders = this.#recordRender(use, target, range);
					if (result.changed) commandRecorders.push(...recorders);
				}

				return result;
			},
			runCommand: async (purpose) => {
				await template.runCommand(purpose);
				for (const recordStep of commandRecorders) recordStep("command");
				commandRecorders = [];
			},
		};
	}

	/**
	 * Logs that a change to a service has been written to `Target`. Returns a list with the function that records later
	 * steps, or an empty list if the dependency is not a service.
	 */
	#recordRender(use: Dependency["use"], Target: string, { since, index, atMs }: Received & { readonly since: number }) {
		if (use?.Kind !== "service") return [];

		const change = { Service: use.Name, Target, Since: since, Index: index };
		return [this.log.add(change, ["render"], [atMs, this.#clock.monotonicMs()])];
	}
}
