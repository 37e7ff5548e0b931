import type { ChangeListener, WatchSet } from "../../endpoints/index.ts";
import type { CacheOptions } from "../handler/options.ts";

/** The position of the counter for all state changes. The topic counters follow it. */
const allChangesPosition = 0;
/** Several topics can share a counter, which only causes extra cache misses. */
const topicCount = 16_384;

/** The versions that a response depends on. */
export interface Stamp {
	readonly rules: number;
	/** A flat list of pairs: a counter's position, then its value. */
	readonly topics: readonly number[];
}

/**
 * Counts state changes by topic. The store reports each change before any client can see it, so a cached response is up
 * to date as long as the counters that it depends on are unchanged.
 */
export class Versions {
	readonly #store: CacheOptions["store"];
	readonly #counters = new Int32Array(1 + topicCount);
	/** Counts changes that affect every response: to permissions, the leader, or the agent's own settings. */
	#rules = 0;
	#isListening = false;

	constructor(store: CacheOptions["store"]) {
		this.#store = store;
	}

	readonly changed: ChangeListener = (kind, name) => {
		this.#increment(allChangesPosition);
		this.#increment(counterPosition(`${kind}:${name}`));
		if (kind === "all" || (kind === "table" && name.startsWith("acl"))) this.rulesChanged();
	};

	/** Invalidates all cached responses. */
	rulesChanged(): void {
		this.#rules++;
	}

	/** Returns how many changes the store has counted. */
	changesNow(): number {
		return this.#store.changes;
	}

	/**
	 * Returns the version of the rules. Counting only starts with the first call, because it makes each write a little
	 * slower.
	 */
	rulesNow(): number {
		if (!this.#isListening) this.#store.listen(this.changed);
		this.#isListening = true;
		return this.#rules;
	}

	/**
	 * Returns the versions that a response depends on, or undefined if something has changed since it was read.
	 * `rulesBefore` is the result of `rulesNow` at the start of the request.
	 */
	createStamp(notes: WatchSet, rulesBefore: number): Stamp | undefined {
		if (!notes.isCurrent || rulesBefore !== this.#rules) return undefined;
		const positions = notes.hasSharedIndex ? [allChangesPosition] : notes.topics.map(counterPosition);
		return { rules: rulesBefore, topics: positions.flatMap((at) => [at, this.#counters[at] as number]) };
	}

	/** Returns whether everything that the response depends on is unchanged. */
	isCurrent({ rules, topics }: Stamp): boolean {
		if (rules !== this.#rules) return false;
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
