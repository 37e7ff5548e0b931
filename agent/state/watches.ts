import type { DeletedTree } from "./deleted-tree.ts";
import { PrefixMap } from "./prefix-map.ts";

/**
 * The kinds of things that a result can depend on. A topic is a kind with a name, for example `service:web`.
 *
 * - `table`: any record in the table with that `TableName`.
 * - `node`: the node's own record.
 * - `node-services`: the node's record and its services.
 * - `node-checks`: the node's checks, including those of its services.
 * - `service`: the service's instances, with their nodes and checks.
 * - `named-checks`: the node checks that carry the service's name, but no service ID.
 * - `key`: one KV key.
 */
export type TopicKind = "table" | "node" | "node-services" | "node-checks" | "service" | "named-checks" | "key";

export type TableName =
	| "nodes"
	| "services"
	| "checks"
	| "sessions"
	| "queries"
	| "coordinates"
	| "timeline"
	| "authority"
	| "aclPolicies"
	| "aclRoles"
	| "aclTokens"
	| "aclAuthMethods"
	| "aclBindingRules"
	| "enrollment";

/**
 * Runs `slice` soon, after the current write has returned. Real processes use `setImmediate`, and simulations use their
 * clock.
 */
export type SliceScheduler = (slice: () => void) => void;

/**
 * Called for each topic that changes, during the write and before its result is visible. `all` means that a snapshot
 * replaced the whole state, or that a very large number of keys were deleted.
 */
export type ChangeListener = (kind: TopicKind | "all", name: string) => void;

/** The prefix of the topics that stand for keys. */
const keyTopicPrefix = "key:";

/**
 * Maximum number of waiters that are woken before the event loop can run other work. Waking one takes a few
 * microseconds, not counting its next read.
 */
const wokenPerSliceMax = 256;

/** A blocking query that is waiting for a change. It is `done` once it has been woken or canceled. */
interface Waiter {
	readonly wake: () => void;
	readonly topics: Topic[];
	done: boolean;
}

/** The waiters of one topic or key prefix. There may be thousands of waiters, so each must stay small. */
class Topic {
	readonly name: string;
	readonly isPrefix: boolean;
	readonly waiters = new Set<Waiter>();

	constructor(name: string, isPrefix: boolean) {
		this.name = name;
		this.isPrefix = isPrefix;
	}
}

/**
 * Wakes blocking queries (waiters) when something that they depend on changes. A change moves its topic's whole set of
 * waiters to a queue, which costs the same for 1 waiter as for 10,000. The queue is then processed in small batches
 * (slices) after the write has returned, so that other work can run in between.
 */
export class Watches {
	readonly #topics = new Map<string, Topic>();
	readonly #prefixes = new PrefixMap<Topic>();
	readonly #schedule: SliceScheduler;
	/** The sets of waiters that are due to be woken, oldest first. */
	#queue: Iterator<Waiter>[] = [];
	#isSliceScheduled = false;
	#changes = 0;
	/**
	 * Notifications that are deferred until the running transaction has succeeded. Undefined outside of a transaction.
	 */
	#held: (() => void)[] | undefined;
	/** Called for each change. The HTTP API sets this to invalidate its cached responses. */
	onChange: ChangeListener | undefined;
	/** Called for each change, like `onChange`. The agent sets this to wake its chores. */
	onActivity: ChangeListener | undefined;
	/** Called during a write with the lowercase name of each service whose instances or checks change. */
	onServiceChange: ((name: string) => void) | undefined;

	constructor(schedule: SliceScheduler) {
		this.#schedule = schedule;
	}

	/** The number of changes so far. If it is the same as before, nothing has changed. */
	get changes(): number {
		return this.#changes;
	}

	/** Number of distinct topics and prefixes that have waiters. */
	get size(): number {
		return this.#topics.size + this.#prefixes.size;
	}

	/** Resolves soon, after other work has had a chance to run. */
	pause(): Promise<void> {
		return new Promise((resolve) => this.#schedule(resolve));
	}

	/** Defers all notifications until `release` is called. Used for the duration of a transaction. */
	hold(): void {
		this.#held = [];
	}

	/** Delivers the deferred notifications, or drops them if the transaction was rolled back. */
	release(isCommitted: boolean): void {
		const held = this.#held ?? [];
		this.#held = undefined;
		if (isCommitted) for (const change of held) change();
	}

	/**
	 * Runs an action once the running transaction has succeeded, or immediately outside of a transaction. Tables use this
	 * to drop cached results.
	 */
	afterCommit(action: () => void): void {
		if (this.#held === undefined) action();
		else this.#held.push(action);
	}

	/** Wakes the waiters of a topic. */
	changed(kind: TopicKind, name: string): void {
		if (this.#held !== undefined) {
			this.#held.push(() => this.changed(kind, name));
			return;
		}

		this.#changes++;
		this.onChange?.(kind, name);
		this.onActivity?.(kind, name);
		if (kind === "service") this.onServiceChange?.(name);

		const topic = this.#topics.get(`${kind}:${name}`);
		if (topic === undefined) return;
		this.#topics.delete(topic.name);
		this.#enqueue(topic.waiters);
	}

	/** Wakes the waiters of a key that was written or deleted, and those of its prefixes. */
	keyChanged(key: string): void {
		if (this.#held !== undefined) {
			this.#held.push(() => this.keyChanged(key));
			return;
		}

		this.changed("key", key);
		this.#prefixes.forEachPrefixOf(key, (topic, prefix) => {
			this.#prefixes.delete(prefix);
			this.#enqueue(topic.waiters);
		});
	}

	/**
	 * Does the same as calling `keyChanged` for each key of a tree, but counts as one change. Do not call this in a
	 * transaction.
	 */
	treeDeleted(tree: DeletedTree): void {
		this.#changes++;
		this.onChange?.("all", "");
		this.onActivity?.("all", "");

		for (const topic of this.#topics.values()) {
			const isDeletedKey = topic.name.startsWith(keyTopicPrefix) && tree.has(topic.name.slice(keyTopicPrefix.length));
			if (!isDeletedKey) continue;
			this.#topics.delete(topic.name);
			this.#enqueue(topic.waiters);
		}

		for (const prefix of this.#prefixes.prefixes()) {
			const topic = tree.hasKeyWithPrefix(prefix) ? this.#prefixes.get(prefix) : undefined;
			if (topic === undefined) continue;
			this.#prefixes.delete(prefix);
			this.#enqueue(topic.waiters);
		}
	}

	/** Wakes all waiters, after a snapshot was restored. */
	allChanged(): void {
		this.#changes++;
		this.onChange?.("all", "");
		this.onActivity?.("all", "");

		for (const topic of this.#topics.values()) this.#enqueue(topic.waiters);
		this.#topics.clear();

		for (const prefix of [...this.#prefixes.prefixes()]) {
			const topic = this.#prefixes.get(prefix);
			this.#prefixes.delete(prefix);
			if (topic !== undefined) this.#enqueue(topic.waiters);
		}
	}

	/**
	 * Calls `wake` once, in a slice, after the next change to any of the topics or prefixes. The returned function
	 * cancels the wait, after which `wake` is not called. It is safe to call more than once.
	 */
	wait(topics: Iterable<string>, prefixes: Iterable<string>, wake: () => void): () => void {
		const waiter: Waiter = { wake, topics: [], done: false };

		for (const name of topics) {
			const isPrefix = false;
			const topic = this.#topics.get(name) ?? new Topic(name, isPrefix);
			if (topic.waiters.size === 0) this.#topics.set(name, topic);
			subscribe(waiter, topic);
		}

		for (const prefix of prefixes) {
			const isPrefix = true;
			const topic = this.#prefixes.get(prefix) ?? new Topic(prefix, isPrefix);
			if (topic.waiters.size === 0) this.#prefixes.set(prefix, topic);
			subscribe(waiter, topic);
		}

		return () => this.#finish(waiter);
	}

	/** Calls `wake` in the next slice, for changes that have already happened. The returned function cancels it. */
	wakeSoon(wake: () => void): () => void {
		const waiter: Waiter = { wake, topics: [], done: false };
		this.#enqueue(new Set([waiter]));
		return () => this.#finish(waiter);
	}

	/** Marks a waiter as done and unsubscribes it from all of its topics. */
	#finish(waiter: Waiter): void {
		if (waiter.done) return;
		waiter.done = true;
		for (const topic of waiter.topics) {
			topic.waiters.delete(waiter);
			if (topic.waiters.size === 0) this.#removeTopic(topic);
		}
	}

	/** Removes a topic without waiters, unless it was already replaced by a newer one after a change. */
	#removeTopic(topic: Topic): void {
		const { name, isPrefix } = topic;
		if (isPrefix && this.#prefixes.get(name) === topic) this.#prefixes.delete(name);
		if (!isPrefix && this.#topics.get(name) === topic) this.#topics.delete(name);
	}

	#enqueue(waiters: Set<Waiter>): void {
		this.#queue.push(waiters.values());
		if (this.#isSliceScheduled) return;
		this.#isSliceScheduled = true;
		this.#schedule(() => this.#wakeSlice());
	}

	#wakeSlice(): void {
		let remaining = wokenPerSliceMax;
		while (remaining > 0) {
			const waiters = this.#queue[0];
			if (waiters === undefined) break;
			const next = waiters.next();
			if (next.done === true) {
				this.#queue.shift();
				continue;
			}

			const waiter = next.value;
			if (waiter.done) continue;
			this.#finish(waiter);
			waiter.wake();
			remaining--;
		}

		this.#isSliceScheduled = this.#queue.length > 0;
		if (this.#isSliceScheduled) this.#schedule(() => this.#wakeSlice());
	}
}

function subscribe(waiter: Waiter, topic: Topic): void {
	topic.waiters.add(waiter);
	waiter.topics.push(topic);
}
