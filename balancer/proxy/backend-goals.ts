import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../lib/env/index.ts";
import { type BackendGoal, parseServerOptions, takesRequests } from "../../template/haproxy/index.ts";
import { previousBackend, type RouteBackend } from "./backends.ts";
import { numberedBackends } from "./map-entries.ts";
import type { Snapshot } from "./snapshot.ts";

/**
 * A route's rules are merged from its replicas, so they can change when one replica leaves. The other replicas may then
 * be about to stop too, so the reload for the new rules is delayed by this long.
 */
const departureDelayMs = 3_000;
const noOptions = parseServerOptions("");

/** Counts the servers that receive requests. */
const activeCount = (backend: Pick<BackendGoal, "servers"> | undefined) =>
	backend?.servers.filter(takesRequests).length ?? 0;

/**
 * Decides which servers each backend of the running HAProxy process should have; that is the backend's goal. It sends
 * no commands itself.
 */
export class BackendGoals {
	readonly #clock: Clock;
	/** The goals by backend name. `source` is the snapshot's backend from which a goal was computed. */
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
	update(snapshot: Snapshot): readonly string[] {
		const changed: string[] = [];
		this.#updateDeliveryGoals(snapshot, changed);
		this.#updateRouteGoals(snapshot, changed);
		return changed;
	}

	/**
	 * Updates the backends that deliver requests from other balancers to local containers. Appends the names of those
	 * whose goals have changed to `changed`.
	 */
	#updateDeliveryGoals({ link }: Snapshot, changed: string[]): void {
		for (const [name, servers] of Object.entries(link?.deliveries ?? {})) {
			const previousGoal = this.#goals.get(name);
			if (isDeepStrictEqual(previousGoal?.servers, servers)) continue;
			const generation = (previousGoal?.generation ?? 0) + 1;
			this.#goals.set(name, { source: undefined, servers, options: noOptions, mayAdd: true, generation });
			changed.push(name);
		}
	}

	/** Updates the backends of routes. Appends the names of those whose goals have changed to `changed`. */
	#updateRouteGoals({ backends, context }: Snapshot, changed: string[]): void {
		// Each route has a number, which stays the same when its backend's name changes.
		for (const [number, name] of this.#numbered) {
			const { route, backend } = backends.get(number) ?? {};
			const previousGoal = this.#goals.get(name);
			if (previousGoal !== undefined && previousGoal.source === backend) continue;

			// A backend's name includes a checksum of its rules. If the running process has another name for this number, it
			// still applies the previous rules, and may use only the instances that are compatible with them.
			const runningBackend = backend?.name === name ? backend : route && previousBackend(name, route, context);
			const areRulesLoaded = runningBackend === backend;

			// Delay the reload if a replica has left and the previous rules can still serve all the others.
			const servesAllReplicas = activeCount(runningBackend) === activeCount(backend);
			const hasLostReplica = activeCount(runningBackend) < activeCount(previousGoal);
			if (!areRulesLoaded && servesAllReplicas && hasLostReplica)
				this.#noReloadUntilMs = this.#clock.monotonicMs() + departureDelayMs;

			// Until the new rules are loaded, the settings for cookies and held requests stay as they were.
			this.#goals.set(name, {
				source: backend,
				servers: runningBackend?.servers ?? [],
				options: runningBackend?.serverLine ? parseServerOptions(runningBackend.serverLine) : noOptions,
				mayAdd: true,
				hasCookies: areRulesLoaded ? Boolean(route?.options.sticky) : previousGoal?.hasCookies === true,
				holdsRequests: areRulesLoaded
					? route !== undefined && route.options.hold !== 0
					: previousGoal?.holdsRequests === true,
				generation: (previousGoal?.generation ?? 0) + 1,
			});
			changed.push(name);
		}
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
