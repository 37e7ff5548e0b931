import type { ChangeListener, WatchSet } from "../../endpoints/index.ts";
import type { CacheOptions } from "../handler/options.ts";

/** The array position of the counter that counts all state changes. The counters for topics follow it. */
const allChangesPosition = 0;
/** Number of counters for topics. Topics are hashed onto them, and a collision only causes extra cache misses. */
const topicCount = 16_384;

/**
 * Records the epoch and the counter values that a response was built from, so that the cache can tell when it is stale.
 */
export interface Stamp {
	readonly epoch: number;
	/** The counters that the response depends on, as a flat list: `[position, value, position, value, ...]`. */
	readonly topics: readonly number[];
}

/**
 * Decides whether a cached response is still up to date. It counts state changes by topic, such as `key:a` or
 * `service:web`. The store reports each change before any client can see it, so a response is up to date as long as the
 * counters of its topics are unchanged.
 *
 * Some changes affect every response: those to permissions, the leader or the agent's settings. Each of them starts a
 * new epoch, which invalidates all responses from earlier epochs.
 */
export class Versions {
	readonly #store: CacheOptions["store"];
	readonly #counters = new Int32Array(1 + topicCount);
	#epoch = 0;
	#isListening = false;

	constructor(store: CacheOptions["store"]) {
		this.#store = store;
	}

	readonly onStoreChange: ChangeListener = (kind, name) => {
		this.#increment(allChangesPosition);
		this.#increment(counterPosition(`${kind}:${name}`));
		const affectsEveryResponse = kind === "all" || (kind === "table" && name.startsWith("acl"));
		if (affectsEveryResponse) this.startNewEpoch();
	};

	/** Invalidates all cached responses. */
	startNewEpoch(): void {
		this.#epoch++;
	}

	/** Returns how many changes the store has counted. */
	changeCount(): number {
		return this.#store.changes;
	}

	/**
	 * Returns the current epoch. The first call also subscribes to the store's changes. This does not happen earlier,
	 * because the subscription makes each write a little slower.
	 */
	currentEpoch(): number {
		if (!this.#isListening) this.#store.listen(this.onStoreChange);
		this.#isListening = true;
		return this.#epoch;
	}

	/**
	 * Returns the stamp for a response, or undefined if the response is already stale. `watchSet` holds the topics that
	 * it was read from, and `epochBefore` is the epoch at the start of the request.
	 */
	createStamp(watchSet: WatchSet, epochBefore: number): Stamp | undefined {
		if (!watchSet.isCurrent || epochBefore !== this.#epoch) return undefined;
		// A shared index, such as that of a whole table, can advance without a change to these topics, so the response then
		// depends on all changes.
		const positions = watchSet.hasSharedIndex ? [allChangesPosition] : watchSet.topics.map(counterPosition);
		return { epoch: epochBefore, topics: positions.flatMap((at) => [at, this.#counters[at] as number]) };
	}

	/** Returns whether everything that the response depends on is unchanged. */
	isCurrent({ epoch, topics }: Stamp): boolean {
		if (epoch !== this.#epoch) return false;
		for (let at = 0; at < topics.length; at += 2) {
			if (this.#counters[topics[at] as number] !== topics[at + 1]) return false;
		}
		return true;
	}

	/** Stops counting changes. */
	close(): void {
		this.#store.listen(undefined);
	}

	#increment(position: number): void {
		this.#counters[position] = (this.#counters[position] as number) + 1;
	}
}

function counterPosition(topic: string): number {
	return 1 + ((fnv1aHash(topic) >>> 0) % topicCount);
}

/** Returns the 32-bit FNV-1a hash of a string. */
export function fnv1aHash(text: string): number {
	let hash = 0x811c9dc5;
	for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
	return hash;
}
