import type { Clock, Timer } from "../../../lib/env/index.ts";
import {
	type EtcdClient,
	type EtcdStatus,
	etcdError,
	type KeyChange,
	type KeyValue,
	type Operation,
	type Transaction,
	type TransactionResult,
	type WatchObserver,
	type WatchRequest,
} from "../client/index.ts";

/** The shortest lease that etcd grants with its default settings. */
const leaseSecondsMin = 2;
const timeoutMsDefault = 1_000;

/** The state of a key from one revision on. */
interface Version {
	readonly revision: number;
	/** Undefined if the key was deleted. */
	readonly entry: KeyValue | undefined;
}

interface Watch extends WatchRequest {
	readonly changed: (changes: readonly KeyChange[]) => void;
	readonly ended: (error: Error) => void;
}

/** How long a call's request and its reply take to arrive. `Infinity` means that the message is lost. */
export interface Latency {
	readonly requestMs: number;
	readonly replyMs: number;
}

/**
 * An in-memory version of the parts of etcd that the engine uses: transactions, leases, watches, compaction, and the
 * NOSPACE alarm.
 */
export class MemoryEtcd {
	readonly #clock: Clock;
	#versions = new Map<string, Version[]>();
	#revision = 1;
	#compactedRevision = 0;
	#isDown = false;
	readonly #leases = new Map<number, { readonly seconds: number; expiry: Timer }>();
	readonly #watches = new Set<Watch>();
	hasNoSpace = false;
	/** Whether to drop the changes that watches should report, as some versions of etcd do. */
	losesEvents = false;
	/** Number of transactions that have changed something. */
	writeCount = 0;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * Returns a client. `latency` is called for each message, and can drop it or delay it, even beyond the caller's
	 * deadline. `clock` is the client's clock, which may differ from etcd's.
	 */
	client(
		latency: () => Latency = () => ({ requestMs: 0, replyMs: 0 }),
		clock = this.#clock,
	): EtcdClient & { readonly isClosed: boolean } {
		let isClosed = false;

		const call = <Value>(action: () => Value, timeoutMs = timeoutMsDefault): Promise<Value> =>
			new Promise((resolve, reject) => {
				if (isClosed) throw etcdError("ETCD_UNREACHABLE", "the client is closed");

				const { requestMs, replyMs } = latency();
				const timer = clock.after(timeoutMs, () => reject(etcdError("ETCD_UNREACHABLE", "deadline exceeded")));

				const reply = (settle: () => void) => {
					if (!Number.isFinite(replyMs)) return;
					clock.after(replyMs, () => {
						timer.cancel();
						settle();
					});
				};

				if (!Number.isFinite(requestMs)) return;
				this.#clock.after(requestMs, () => {
					if (this.#isDown) return;
					try {
						const value = action();
						reply(() => resolve(value));
					} catch (error) {
						reply(() => reject(error));
					}
				});
			});

		return {
			transact: (transaction, options) => call(() => this.transact(transaction), options?.timeoutMs),
			grantLease: (id, seconds) => call(() => this.#grant(id, seconds)),
			renewLease: (id) => call(() => this.#renew(id)),
			revokeLease: (id) => call(() => this.#expire(id)),
			status: () => call((): EtcdStatus => ({ version: "3.4.23", databaseBytes: 0, hasNoSpace: this.hasNoSpace })),
			watch: (request, observer) => this.#watch(request, observer, latency, clock),
			endpoint: "memory:2379",
			get isClosed() {
				return isClosed;
			},
			close: () => {
				isClosed = true;
			},
		};
	}

	transact({ compare = [], success, failure = [] }: Transaction): TransactionResult {
		const succeeded = compare.every((comparison) => {
			const found = this.#getAtRevision(comparison.key, this.#revision);
			return "value" in comparison
				? found !== undefined && Buffer.compare(found.value, comparison.value) === 0
				: (found?.createRevision ?? 0) === comparison.createRevision;
		});

		const operations = succeeded ? success : failure;
		if (this.hasNoSpace && operations.some(({ type }) => type === "put"))
			throw etcdError("ETCD_NO_SPACE", "etcdserver: mvcc: database space exceeded");

		const revision = this.#revision + 1;
		const changes: KeyChange[] = [];
		const read = operations.map((operation) => this.#execute(operation, revision, changes));
		if (changes.length > 0) this.#commit(revision, changes);

		return { succeeded, revision: this.#revision, read };
	}

	/** Removes all revisions before the current one. Watches that need them fail. */
	compact(): void {
		this.#compactedRevision = this.#revision;
		for (const [key, versions] of this.#versions) {
			const last = versions.at(-1);
			if (last?.entry === undefined) this.#versions.delete(key);
			else this.#versions.set(key, [last]);
		}
	}

	/** Ends all watches, as when a member restarts. */
	endWatches(): void {
		for (const watch of [...this.#watches]) this.#endWatch(watch, "ETCD_UNREACHABLE");
	}

	/** Ends all leases early, as when an operator revokes them. */
	endLeases(): void {
		for (const id of [...this.#leases.keys()]) this.#expire(id);
	}

	/** Drops a key without a trace, as when the database is corrupted. */
	damage(key: string): void {
		this.#versions.delete(key);
	}

	/**
	 * Stops all members. Returns a function that restarts them, which resets each lease to its full TTL, as the real etcd
	 * does.
	 */
	stop(): () => void {
		this.#isDown = true;
		this.endWatches();
		for (const { expiry } of this.#leases.values()) expiry.cancel();
		return () => {
			this.#isDown = false;
			for (const [id, lease] of this.#leases) lease.expiry = this.#scheduleExpiry(id, lease.seconds);
		};
	}

	/** Backs up the current keys, and returns a function that restores them. Restoring also rolls back the revision. */
	backup(): () => void {
		const versions = new Map([...this.#versions].map(([key, list]) => [key, [...list]]));
		const revision = this.#revision;
		return () => {
			this.#versions = new Map([...versions].map(([key, list]) => [key, [...list]]));
			this.#revision = revision;
			this.endWatches();
		};
	}

	keys(): string[] {
		return this.#range({ type: "get", key: "", rangeEnd: "\uffff" }).map(({ key }) => key);
	}

	#execute(operation: Operation, revision: number, changes: KeyChange[]): readonly KeyValue[] {
		if (operation.type === "get") return this.#range(operation);

		if (operation.type === "put") {
			const { key, value, lease = 0 } = operation;
			if (lease !== 0 && !this.#leases.has(lease))
				throw etcdError("ETCD_INVALID", "etcdserver: requested lease not found");

			const createRevision = this.#getAtRevision(key, revision)?.createRevision ?? revision;
			const entry = { key, value, createRevision, modRevision: revision, lease };
			this.#record(key, { revision, entry });
			changes.push(entry);
			return [];
		}

		for (const { key } of this.#range({ ...operation, type: "get" })) this.#delete(key, revision, changes);
		return [];
	}

	#delete(key: string, revision: number, changes: KeyChange[]): void {
		this.#record(key, { revision, entry: undefined });
		changes.push({ key, value: undefined, createRevision: 0, modRevision: revision });
	}

	#record(key: string, version: Version): void {
		const versions = this.#versions.get(key);
		if (versions === undefined) this.#versions.set(key, [version]);
		else versions.push(version);
	}

	#commit(revision: number, changes: readonly KeyChange[]): void {
		this.#revision = revision;
		this.writeCount++;
		if (this.losesEvents) return;

		for (const watch of this.#watches) {
			const matching = changes.filter(({ key }) => key >= watch.key && key < watch.rangeEnd);
			if (matching.length > 0) watch.changed(matching);
		}
	}

	#getAtRevision(key: string, revision: number): KeyValue | undefined {
		return this.#versions.get(key)?.findLast((version) => version.revision <= revision)?.entry;
	}

	#range({ key, rangeEnd, limit = 0, revision = 0 }: Extract<Operation, { type: "get" }>): KeyValue[] {
		if (revision !== 0 && revision < this.#compactedRevision)
			throw etcdError("ETCD_COMPACTED", "etcdserver: mvcc: required revision has been compacted");

		const atRevision = revision === 0 ? Number.POSITIVE_INFINITY : revision;
		const keys =
			rangeEnd === undefined
				? [key]
				: [...this.#versions.keys()].filter((candidate) => candidate >= key && candidate < rangeEnd).sort();

		const entries: KeyValue[] = [];
		for (const candidate of keys) {
			const entry = this.#getAtRevision(candidate, atRevision);
			if (entry !== undefined) entries.push(entry);
			if (limit > 0 && entries.length === limit) break;
		}
		return entries;
	}

	#grant(id: number, seconds: number): number {
		if (this.hasNoSpace) throw etcdError("ETCD_NO_SPACE", "etcdserver: mvcc: database space exceeded");
		const granted = Math.max(seconds, leaseSecondsMin);
		this.#leases.set(id, { seconds: granted, expiry: this.#scheduleExpiry(id, granted) });
		return granted;
	}

	#renew(id: number): number {
		const lease = this.#leases.get(id);
		if (lease === undefined) return 0;
		lease.expiry.cancel();
		lease.expiry = this.#scheduleExpiry(id, lease.seconds);
		return lease.seconds;
	}

	#scheduleExpiry(id: number, seconds: number): Timer {
		return this.#clock.after(seconds * 1000, () => this.#expire(id));
	}

	#expire(id: number): void {
		this.#leases.get(id)?.expiry.cancel();
		if (!this.#leases.delete(id)) return;

		const revision = this.#revision + 1;
		const changes: KeyChange[] = [];
		for (const key of this.keys())
			if (this.#getAtRevision(key, revision)?.lease === id) this.#delete(key, revision, changes);
		if (changes.length > 0) this.#commit(revision, changes);
	}

	#watch(request: WatchRequest, observer: WatchObserver, latency: () => Latency, clock: Clock): () => void {
		let isOpen = true;
		let arrivalMs = 0;

		const deliver = (action: () => void) => {
			const { replyMs } = latency();
			// A stream delivers messages in order. A lost message breaks the stream without the client noticing.
			if (!Number.isFinite(replyMs)) isOpen = false;
			if (!isOpen) return;
			arrivalMs = Math.max(arrivalMs, clock.monotonicMs() + replyMs);
			clock.after(arrivalMs - clock.monotonicMs(), () => {
				if (isOpen) action();
			});
		};

		const watch: Watch = {
			...request,
			changed: (changes) => deliver(() => observer.changed(changes)),
			ended: (error) =>
				deliver(() => {
					isOpen = false;
					observer.ended(error);
				}),
		};

		this.#watches.add(watch);
		const missedChanges = this.#changesSince(request);
		if (this.#isDown) this.#endWatch(watch, "ETCD_UNREACHABLE");
		else if (missedChanges === undefined) this.#endWatch(watch, "ETCD_COMPACTED");
		else if (missedChanges.length > 0) watch.changed(missedChanges);

		return () => {
			isOpen = false;
			this.#watches.delete(watch);
		};
	}

	#endWatch(watch: Watch, code: "ETCD_COMPACTED" | "ETCD_UNREACHABLE"): void {
		this.#watches.delete(watch);
		watch.ended(etcdError(code, "the watch was ended"));
	}

	/** Returns the changes since a revision, or undefined if some of them have been compacted. */
	#changesSince({ key, rangeEnd, fromRevision }: WatchRequest): KeyChange[] | undefined {
		if (fromRevision <= this.#compactedRevision) return undefined;

		const changes: KeyChange[] = [];
		for (const [candidate, versions] of this.#versions) {
			const isInRange = candidate >= key && candidate < rangeEnd;
			if (!isInRange) continue;

			for (const { revision, entry } of versions)
				if (revision >= fromRevision)
					changes.push(entry ?? { key: candidate, value: undefined, createRevision: 0, modRevision: revision });
		}

		return changes.sort((a, b) => a.modRevision - b.modRevision);
	}
}
