import type { ChangeListener, WatchSet } from "../../endpoints/index.ts";
import type { CacheOptions } from "../handler/options.ts";

/** The position of the counter for all changes of the state. The counters of topics follow it. */
const everything = 0;
/** Several topics can share a counter. This only causes cache misses. */
const topicCount = 16_384;

/** The versions that an answer depends on. */
export interface Stamp {
	readonly rules: number;
	/** Pairs of a counter's position and its value. */
	readonly topics: readonly number[];
}

/**
 * Counts the changes of the state by topic. The store reports each change before any client can see its result, so a cached answer is exact while
 * the counters that it depends on are the same.
 */
export class Versions {
	readonly #store: CacheOptions["store"];
	readonly #counters = new Int32Array(1 + topicCount);
	/** Counts changes that concern every answer: of rights, of the leader, and of the agent's own settings. */
	#rules = 0;
	#isListening = false;

	constructor(store: CacheOptions["store"]) {
		this.#store = store;
	}

	readonly changed: ChangeListener = (kind, name) => {
		this.#increment(everything);
		this.#increment(positionOf(`${kind}:${name}`));
		if (kind === "all" || (kind === "table" && name.startsWith("acl"))) this.rulesChanged();
	};

	/** Invalidates all answers. */
	rulesChanged(): void {
		this.#rules++;
	}

	/** Returns how many changes the store has counted. */
	changesNow(): number {
		return this.#store.changes;
	}

	/** Returns the version of the rules. Counting begins with the first call, because it makes each write a little slower. */
	rulesNow(): number {
		if (!this.#isListening) this.#store.listen(this.changed);
		this.#isListening = true;
		return this.#rules;
	}

	/**
	 * Returns the versions of an answer, or undefined if something has changed since it was read. `rulesBefore` is the result of `rulesNow` at the
	 * beginning of the request.
	 */
	stampOf(notes: WatchSet, rulesBefore: number): Stamp | undefined {
		if (!notes.isCurrent || rulesBefore !== this.#rules) return undefined;
		const positions = notes.movesWithAll ? [everything] : notes.topics.map(positionOf);
		return { rules: rulesBefore, topics: positions.flatMap((at) => [at, this.#counters[at] as number]) };
	}

	/** Returns whether nothing has changed that the answer depends on. */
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

function positionOf(topic: string): number {
	return 1 + ((hashOf(topic) >>> 0) % topicCount);
}

/** Returns the FNV-1a hash of a text, in 32 bits. */
export function hashOf(text: string): number {
	let hash = 0x811c9dc5;
	for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
	return hash;
}
