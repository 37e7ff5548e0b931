import { BoundedMap } from "../../lib/collections/bounded-map.ts";

const entriesMax = 64;
/** A client's failures are remembered for this long. */
export const clientMemoryMs = 300_000;

export interface ClientFailure {
	readonly client: string;
	/** Identifies the instance (see `serverSuffix`); empty if the request did not reach an instance. */
	readonly suffix: string;
	readonly path: string;
	/** Whether the request was for the route's root path, or for a path that its probes request. */
	readonly isFrontPage: boolean;
	/** Whether the client gave up waiting, instead of getting an error. */
	readonly gaveUp: boolean;
	readonly atMs: number;
}

/**
 * Tracks the clients whose requests to a route have recently failed, to distinguish an outage from one visitor's
 * unusual requests.
 */
export class FailedClients {
	#failures: BoundedMap<string, ClientFailure> | undefined;

	/**
	 * Records a failure. Returns true if the client has had no failure at this instance and on this kind of page within
	 * `clientMemoryMs`.
	 */
	add(failure: ClientFailure): boolean {
		const key = `${failure.client} ${failure.suffix} ${failure.isFrontPage} ${failure.gaveUp}`;
		this.#failures ??= new BoundedMap({ entriesMax });

		const previousMs = this.#failures.peek(key)?.atMs ?? -Infinity;
		this.#failures.set(key, failure);
		return failure.atMs - previousMs > clientMemoryMs;
	}

	/** Returns the distinct clients with a matching failure since `sinceMs`. */
	list(sinceMs: number, matches: (failure: ClientFailure) => boolean = () => true): readonly string[] {
		const failures = [...(this.#failures?.values() ?? [])].filter((each) => each.atMs >= sinceMs && matches(each));
		return [...new Set(failures.map(({ client }) => client))];
	}

	count(sinceMs: number, matches?: (failure: ClientFailure) => boolean): number {
		return this.list(sinceMs, matches).length;
	}
}
