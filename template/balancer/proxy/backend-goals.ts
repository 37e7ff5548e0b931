import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../../lib/env/index.ts";
import { type BackendGoal, parseServerOptions, takesRequests } from "../../haproxy/index.ts";
import { previousBackend, type RouteBackend } from "./backends.ts";
import { numberedBackends } from "./map-entries.ts";
import type { Snapshot } from "./snapshot.ts";

/**
 * If a route's rules change because one replica has left, the other replicas may be stopping, too. The reload waits
 * this long for them.
 */
const departureMs = 3_000;
const noOptions = parseServerOptions("");

const activeCount = (backend: Pick<BackendGoal, "servers"> | undefined) =>
	backend?.servers.filter(takesRequests).length ?? 0;

/** Decides which servers each backend of the running HAProxy process should have. It sends no commands. */
export class BackendGoals {
	readonly #clock: Clock;
	readonly #goals = new Map<string, BackendGoal & { readonly source: RouteBackend | undefined }>();
	#numbered: ReadonlyMap<number, string> = new Map();
	#names: ReadonlySet<string> | undefined;
	#noReloadUntilMs = 0;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Resets the goals for a new HAProxy process that has these backends. */
	processChanged(backends: readonly string[]): void {
		this.#numbered = numberedBackends(backends);
		this.#names = new Set(backends);
		this.#goals.clear();
	}

	/** Updates the goals from a snapshot, and returns the backends whose goals have changed. */
	update({ backends, context, link }: Snapshot): readonly string[] {
		const changed: string[] = [];

		for (const [name, servers] of Object.entries(link?.deliveries ?? {})) {
			const before = this.#goals.get(name);
			if (isDeepStrictEqual(before?.servers, servers)) continue;
			const generation = (before?.generation ?? 0) + 1;
			this.#goals.set(name, { source: undefined, servers, options: noOptions, mayAdd: true, generation });
			changed.push(name);
		}

		for (const [number, name] of this.#numbered) {
			const { route, backend } = backends.get(number) ?? {};
			const before = this.#goals.get(name);
			if (before !== undefined && before.source === backend) continue;

			const served = backend?.name === name ? backend : route && previousBackend(name, route, context);
			const isLoaded = served === backend;
			const hasLostReplica = activeCount(served) === activeCount(backend) && activeCount(served) < activeCount(before);
			if (!isLoaded && hasLostReplica) this.#noReloadUntilMs = this.#clock.monotonicMs() + departureMs;

			this.#goals.set(name, {
				source: backend,
				servers: served?.servers ?? [],
				options: served?.serverLine ? parseServerOptions(served.serverLine) : noOptions,
				mayAdd: true,
				hasCookies: isLoaded ? Boolean(route?.options.sticky) : before?.hasCookies === true,
				holdsRequests: isLoaded ? route !== undefined && route.options.hold !== 0 : before?.holdsRequests === true,
				generation: (before?.generation ?? 0) + 1,
			});
			changed.push(name);
		}
		return changed;
	}

	get byName(): ReadonlyMap<string, BackendGoal> {
		return this.#goals;
	}

	/** The names of the route backends in the running process, by number. */
	get numbered(): ReadonlyMap<number, string> {
		return this.#numbered;
	}

	/** Returns whether the running process has this backend; undefined until a process has replied. */
	has(name: string): boolean | undefined {
		return this.#names?.has(name);
	}

	/** How long a reload should still wait for additional replicas to stop. */
	get reloadDelayMs(): number {
		return Math.max(0, this.#noReloadUntilMs - this.#clock.monotonicMs());
	}
}
