import type { Steps } from "../../../lib/async/steps.ts";
import { sameBytes } from "../../../lib/collections/bytes.ts";
import { assert, DiscoError } from "../../../lib/errors.ts";
import { byteOrderKey, compositeKey, flatCopy } from "../byte-order.ts";
import { DeletedTree } from "../deleted-tree.ts";
import type { Journal } from "../journal.ts";
import { OrderedMap } from "../ordered-map.ts";
import type { KvContent, KvRecord, KvRevision, KvWrite, QueryResult, WriteOrigin } from "../records.ts";
import { keyBytes } from "../sizes.ts";
import type { Timeline } from "../timeline.ts";
import { lockChange } from "../timeline-changes.ts";
import { markIndexAsShared, type WatchSet } from "../watch-set.ts";
import type { Watches } from "../watches.ts";
import type { KvHistory } from "./history.ts";
import { deletionRevision } from "./pending-revisions.ts";
import { type Tombstone, Tombstones, tombstonesMax } from "./tombstones.ts";
import { KvViews, type PrefixIndexes } from "./views.ts";

/** The part of the session table that the KV table needs. */
export interface SessionLookup {
	has(id: string): boolean;
}

/**
 * The origin of changes that have no author: those caused by the end of a session, and log entries written by versions
 * that did not record one.
 */
const unknownOrigin: WriteOrigin = Object.freeze({ timeMs: 0, author: "" });

/** Number of deleted keys that receive a tombstone in one slice, which takes about a millisecond. */
export const tombstonesPerSlice = 512;

/** Number of deleted keys whose sizes are subtracted in one slice, which takes a few milliseconds. */
export const sizesSubtractedPerSlice = 16_384;

/**
 * Stores keys with their values and locks. A deleted key leaves a tombstone, which holds the index of the delete, so
 * that blocking queries on a prefix notice deletes, too. The rules for indexes are in test/conformance/http/README.md,
 * "Indexes" and "KV".
 *
 * A large recursive delete takes effect immediately, but its bookkeeping is done later in small batches (slices), so
 * that it does not block the event loop. See `#deleteTree`.
 */
export class KvTable {
	readonly #watches: Watches;
	readonly #sessions: SessionLookup;
	readonly #views: KvViews;
	readonly #journal: Journal;
	readonly #history: KvHistory;
	readonly #timeline: Timeline;
	readonly #records: OrderedMap<KvRecord>;
	readonly #tombstones: Tombstones;
	/** The locked keys, indexed by session and then by key. Derived from the records. */
	readonly #lockedKeys: OrderedMap<string>;
	/** The records that are secrets. Derived from the records. */
	readonly #secrets: OrderedMap<KvRecord>;
	/** A large recursive delete whose keys do not all have tombstones yet. */
	#pendingDelete: DeletedTree | undefined;
	/** Large recursive deletes whose keys still count toward `sizeBytes`. */
	readonly #pendingSizes: DeletedTree[] = [];
	/** Index of the last write that changed anything, deletes included. */
	#index = 0;
	/** Author and time of the write that is being applied. */
	#origin: WriteOrigin = unknownOrigin;

	constructor(
		watches: Watches,
		deps: {
			readonly journal: Journal;
			readonly sessions: SessionLookup;
			readonly history: KvHistory;
			readonly timeline: Timeline;
		},
	) {
		this.#watches = watches;
		this.#journal = deps.journal;
		this.#sessions = deps.sessions;
		this.#history = deps.history;
		this.#timeline = deps.timeline;

		this.#records = new OrderedMap<KvRecord>(deps.journal, keyBytes);
		this.#tombstones = new Tombstones(deps.journal);
		this.#lockedKeys = new OrderedMap(deps.journal);
		this.#secrets = new OrderedMap(deps.journal);
		this.#views = new KvViews((prefix) => this.#indexesOfPrefix(prefix));
	}

	get size(): number {
		return this.#records.size;
	}

	get sizeBytes(): number {
		return this.#records.sizeBytes;
	}

	get tombstones(): Pick<Tombstones, "count" | "sizeBytes" | "trimToNewest"> {
		return this.#tombstones;
	}

	/** Whether `subtractDeletedSizes` has work left. */
	get hasPendingSizes(): boolean {
		return this.#pendingSizes.length > 0;
	}

	/** Subtracts the sizes of up to `countMax` more keys of a large recursive delete from `sizeBytes`. */
	subtractDeletedSizes(countMax: number): void {
		const [tree] = this.#pendingSizes;
		for (const record of tree?.take(countMax) ?? []) this.#records.subtractSize(record);
		if (tree?.isDrained === true) this.#pendingSizes.shift();
	}

	/**
	 * Returns the record of a key. For a missing key, the result has the table's index, but blocking queries wake only
	 * when that key is created.
	 */
	get(key: string, watchSet: WatchSet | undefined): QueryResult<KvRecord | undefined> {
		watchSet?.add(this.#watches, "key", key);
		const record = this.#records.get(byteOrderKey(flatCopy(key)));
		if (record === undefined) markIndexAsShared(watchSet);
		return { index: record?.modifyIndex ?? this.tableIndex(), value: record };
	}

	/** Returns the records of all keys under a prefix, in byte order. */
	list(prefix: string, watchSet: WatchSet | undefined): Steps<QueryResult<readonly KvRecord[]>> {
		watchSet?.addPrefix(this.#watches, this.#prefixToWatch(prefix));
		markIndexAsShared(watchSet);
		return this.#views.list(prefix, this.#records);
	}

	/** Returns the names of the keys under a prefix, each truncated after the first separator that follows the prefix. */
	keys(prefix: string, separator: string, watchSet: WatchSet | undefined): Steps<QueryResult<readonly string[]>> {
		watchSet?.addPrefix(this.#watches, this.#prefixToWatch(prefix));
		markIndexAsShared(watchSet);
		return this.#views.keys(prefix, separator, this.#records);
	}

	/**
	 * Returns the same records as `list`, for use in a transaction: the result is not cached, because the transaction may
	 * be rolled back.
	 */
	scan(prefix: string): readonly KvRecord[] {
		return this.#records.listByPrefix(byteOrderKey(prefix));
	}

	isSecret(key: string): boolean {
		return this.#secrets.size > 0 && this.#secrets.has(byteOrderKey(key));
	}

	hasSecrets(prefix: string): boolean {
		return this.#secrets.size > 0 && this.#secrets.firstPrefixed(byteOrderKey(prefix)) !== undefined;
	}

	/** Returns the secrets under a prefix, in byte order. */
	secrets(prefix: string): readonly KvRecord[] {
		return this.#secrets.listByPrefix(byteOrderKey(prefix));
	}

	/** Returns the stored revisions of a key, oldest first. */
	history(key: string, watchSet: WatchSet | undefined): QueryResult<readonly KvRevision[]> {
		watchSet?.add(this.#watches, "key", key);
		markIndexAsShared(watchSet);
		const revisions = this.#history.listRevisions(key);
		return { index: revisions.at(-1)?.index ?? this.tableIndex(), value: revisions };
	}

	/** Returns the keys below a prefix that have stored revisions. */
	historyKeys(prefix: string, watchSet: WatchSet | undefined): QueryResult<readonly string[]> {
		watchSet?.addPrefix(this.#watches, this.#prefixToWatch(prefix));
		markIndexAsShared(watchSet);
		return { index: this.tableIndex(), value: this.#history.listKeys(prefix) };
	}

	tableIndex(): number {
		return Math.max(this.#index, 1);
	}

	/**
	 * Applies a write. Returns false if the condition of a cas, lock, unlock or delete-cas is not met. A lock can fail
	 * with `SESSION_UNKNOWN`. A plain value fails with `KV_BUSY` if the key has become a secret since it was proposed.
	 */
	write(index: number, write: KvWrite, origin: WriteOrigin = unknownOrigin): boolean {
		if ("value" in write && write.secret === undefined && this.isSecret(write.key))
			throw new DiscoError("KV_BUSY", `key ${write.key} was marked as a secret at the same time; try again`);

		this.#origin = origin;
		switch (write.operation) {
			case "set":
				this.#set(index, write);
				return true;
			case "cas":
				return this.#compareAndSet(index, write);
			case "lock":
				return this.#lock(index, write);
			case "unlock":
				return this.#unlock(index, write);
			case "delete":
				this.#delete(index, write.key);
				return true;
			case "delete-cas":
				return this.#compareAndDelete(index, write);
			case "delete-tree":
				this.#deleteTree(index, write.prefix);
				return true;
		}
	}

	/**
	 * Releases or deletes the keys of a session that ended, and returns them. A released key keeps its `lockIndex`, but
	 * its `modifyIndex` advances.
	 */
	sessionEnded(index: number, session: string, behavior: "release" | "delete"): readonly string[] {
		const keys = this.#lockedKeys.listByPrefix(compositeKey(session));
		this.#origin = unknownOrigin;
		for (const key of keys) {
			const record = this.#records.get(byteOrderKey(key));
			assert(record?.session === session, () => `key ${key} must be held by session ${session}`);
			if (behavior === "delete") this.#delete(index, key);
			else this.#store(index, record, { ...record, session: undefined });
		}
		return keys;
	}

	/** Returns the first `countMax` keys that a session holds. */
	heldBy(session: string, countMax: number): readonly string[] {
		const keys: string[] = [];
		this.#lockedKeys.visitSome(compositeKey(session), { after: undefined, countMax }, (key) => keys.push(key));
		return keys;
	}

	/** Whether `addPendingTombstones` has work left. */
	get hasPendingTombstones(): boolean {
		return this.#pendingDelete !== undefined;
	}

	/**
	 * Adds tombstones for the keys of a large recursive delete. Reads return the same results before and after, but later
	 * writes need all tombstones to be in place.
	 */
	addPendingTombstones(countMax = Number.POSITIVE_INFINITY): void {
		const deleted = this.#pendingDelete;
		if (deleted === undefined) return;
		const keys = deleted.take(countMax).map(({ key }) => key);
		this.#tombstones.addMany(keys, deleted.index);
		if (deleted.isDrained) this.#pendingDelete = undefined;
	}

	snapshot(): KvSnapshot {
		return { index: this.#index, records: this.#records.clone().values(), ...this.#tombstones.snapshot() };
	}

	/** Loads a snapshot record into a new table. */
	load(record: KvRecord): void {
		this.#records.set(byteOrderKey(record.key), Object.freeze(record));
		this.#addLock(record.session, record.key);
		if (record.secret) this.#secrets.set(byteOrderKey(record.key), record);
	}

	/** Sets the index and the tombstones at the end of a restore. */
	loadIndexes(index: number, floor: number, tombstones: readonly Tombstone[]): void {
		this.#index = index;
		this.#tombstones.restore(floor, tombstones);
	}

	/**
	 * Returns the prefix that a blocking query has to watch: the longest leading part of `prefix` that some key begins
	 * with. If `prefix` has no keys, the query therefore also wakes for changes under that shorter part, as it would in
	 * Consul's radix tree. Spring Cloud relies on this, because it blocks on one directory after another, including empty
	 * ones.
	 */
	#prefixToWatch(prefix: string): string {
		const orderKey = byteOrderKey(prefix);
		const hasKeys = (length: number) => this.#records.firstPrefixed(orderKey.slice(0, length)) !== undefined;
		if (hasKeys(prefix.length)) return prefix;

		// Binary search for the length.
		let [longest, tooLong] = [0, prefix.length];
		while (tooLong - longest > 1) {
			const middle = (longest + tooLong) >> 1;
			if (hasKeys(middle)) longest = middle;
			else tooLong = middle;
		}
		return prefix.slice(0, longest);
	}

	#compareAndSet(index: number, write: KvWrite & { operation: "cas" }): boolean {
		const existing = this.#records.get(byteOrderKey(write.key));
		if ((existing?.modifyIndex ?? 0) !== write.index) return false;
		this.#set(index, write);
		return true;
	}

	/** Writes a value. A locked key stays locked, but its `lockIndex` becomes 0, as it does in Consul. */
	#set(index: number, write: KvContent): void {
		const existing = this.#records.get(byteOrderKey(write.key));
		this.#store(index, existing, {
			key: write.key,
			value: write.value,
			flags: write.flags,
			session: existing?.session,
			lockIndex: 0,
			secret: write.secret,
		});
	}

	#lock(index: number, write: KvWrite & { operation: "lock" | "unlock" }): boolean {
		if (!this.#sessions.has(write.session)) {
			throw new DiscoError("SESSION_UNKNOWN", `invalid session ${JSON.stringify(write.session)}`);
		}

		const { key, value, flags, session, secret } = write;
		const existing = this.#records.get(byteOrderKey(key));
		const isHeldByOther = existing?.session !== undefined && existing.session !== session;
		if (isHeldByOther) return false;

		// `lockIndex` counts acquisitions, so it does not advance if the session already holds the lock.
		const isAlreadyHeld = existing?.session === session;
		const lockIndex = (existing?.lockIndex ?? 0) + (isAlreadyHeld ? 0 : 1);
		this.#store(index, existing, { key, value, flags, session, lockIndex, secret });
		return true;
	}

	#unlock(index: number, write: KvWrite & { operation: "lock" | "unlock" }): boolean {
		const { key, value, flags, session, secret } = write;
		const existing = this.#records.get(byteOrderKey(key));
		if (existing === undefined || existing.session !== session) return false;
		this.#store(index, existing, { key, value, flags, session: undefined, lockIndex: existing.lockIndex, secret });
		return true;
	}

	/** Deletes a key if it has the given index. Also succeeds if the key does not exist. */
	#compareAndDelete(index: number, write: KvWrite & { operation: "delete-cas" }): boolean {
		const existing = this.#records.get(byteOrderKey(write.key));
		if (existing !== undefined && existing.modifyIndex !== write.index) return false;
		this.#delete(index, write.key);
		return true;
	}

	#delete(index: number, key: string): void {
		const orderKey = byteOrderKey(key);
		const existing = this.#records.get(orderKey);
		if (existing === undefined) return;
		this.#records.delete(orderKey);
		this.#removeLock(existing.session, key);
		if (existing.secret) this.#secrets.delete(orderKey);

		this.#tombstones.add(key, index);
		this.#history.add(deletionRevision(key, { index, origin: this.#origin }), existing);
		// In the timeline, null means that the key had a value, which is looked up in the history when needed.
		this.#timeline.add({ kind: "key", key, before: null });
		this.#recordChange(index, key);
	}

	/**
	 * Deletes all keys under a prefix. Small trees, and all trees in a transaction, are deleted key by key. A large tree
	 * is detached in one step, and its tombstones, sizes and history are updated later, in slices.
	 */
	#deleteTree(index: number, prefix: string): void {
		const orderKey = byteOrderKey(prefix);
		const firstKeys: string[] = [];
		const range = { after: undefined, countMax: tombstonesPerSlice };
		// `visitSome` returns undefined if it has reached the end of the prefix.
		const isSmall = this.#records.visitSome(orderKey, range, ({ key }) => firstKeys.push(key)) === undefined;

		if (isSmall || this.#journal.recording) {
			const keys = isSmall ? firstKeys : this.#records.listByPrefix(orderKey).map(({ key }) => key);
			for (const key of keys) this.#delete(index, key);
			return;
		}

		const records = this.#records.takePrefixed(orderKey);
		if (this.hasSecrets(prefix)) this.#secrets.takePrefixed(orderKey);
		const locks = [...this.#lockedKeys.entries()].filter(([, key]) => key.startsWith(prefix));
		for (const [lock] of locks) this.#lockedKeys.delete(lock);

		// A `DeletedTree` tracks its own read position, so the tombstones, sizes and history each get a separate one.
		const deleted = new DeletedTree(index, this.#origin, records);
		this.#tombstones.makeRoom(records.size, index);
		// A tree with more than `tombstonesMax` keys needs no tombstones. `makeRoom` has raised the tombstone floor to this
		// index, so every prefix already reports the delete.
		if (records.size <= tombstonesMax) this.#pendingDelete = deleted;

		this.#pendingSizes.push(new DeletedTree(index, this.#origin, records));
		this.subtractDeletedSizes(sizesSubtractedPerSlice);

		this.#history.addDeleted(new DeletedTree(index, this.#origin, records));
		this.#timeline.addDeleted([firstKeys[0] ?? "", records.last()?.key ?? ""], records.size);

		this.#index = index;
		this.#views.treeDeleted(deleted);
		this.#watches.treeDeleted(deleted);
	}

	/** Stores a record. If the content is unchanged, it neither advances an index nor wakes a waiter. */
	#store(
		index: number,
		existing: KvRecord | undefined,
		content: Pick<KvRecord, "key" | "value" | "flags" | "lockIndex"> & {
			readonly session: string | undefined;
			readonly secret?: boolean | undefined;
		},
	): void {
		const { key, value, flags, session, lockIndex } = content;
		const secret = content.secret || undefined;
		const hasSameValue =
			existing !== undefined &&
			existing.flags === flags &&
			existing.secret === secret &&
			sameBytes(existing.value, value);
		if (hasSameValue && existing.lockIndex === lockIndex && existing.session === session) return;

		const createIndex = existing?.createIndex ?? index;
		const fields = { key, value, flags, lockIndex, createIndex, modifyIndex: index };
		const marked = secret ? { ...fields, secret } : fields;
		const record = Object.freeze(session === undefined ? marked : { ...marked, session });
		this.#records.set(byteOrderKey(key), record);

		if (secret) this.#secrets.set(byteOrderKey(key), record);
		else if (existing?.secret) this.#secrets.delete(byteOrderKey(key));

		if (existing?.session !== session) {
			this.#removeLock(existing?.session, key);
			this.#addLock(session, key);
			if (this.#timeline.isRecording) this.#timeline.add(lockChange(key, existing?.session, session));
		}

		if (existing === undefined) this.#tombstones.remove(key);
		if (!hasSameValue) {
			const { timeMs, author, note } = this.#origin;
			// Avoid a spread in the common case, because objects created with one need more memory.
			const unmarked = { key, index, value, flags, timeMs, author };
			const revision = secret ? { ...unmarked, secret } : unmarked;
			this.#history.add(note === undefined ? revision : { ...revision, note }, existing);
			// The timeline stores null instead of the values, which are looked up in the history when needed.
			this.#timeline.add(
				existing === undefined ? { kind: "key", key, after: null } : { kind: "key", key, before: null, after: null },
			);
		}

		this.#recordChange(index, key);
	}

	#addLock(session: string | undefined, key: string): void {
		if (session !== undefined) this.#lockedKeys.set(compositeKey(session, key), key);
	}

	#removeLock(session: string | undefined, key: string): void {
		if (session !== undefined) this.#lockedKeys.delete(compositeKey(session, key));
	}

	/** Advances the table's index, drops the cached results that include the key, and wakes the blocking queries. */
	#recordChange(index: number, key: string): void {
		assert(
			index >= this.#index,
			() => `log index ${index} must not be lower than the index of the key-value table (${this.#index})`,
		);

		const previousIndex = this.#index;
		if (previousIndex !== index) {
			this.#journal.onRollback(() => {
				this.#index = previousIndex;
			});
		}
		this.#index = index;

		this.#watches.afterCommit(() => this.#views.keyChanged(key));
		this.#watches.keyChanged(key);
	}

	#indexesOfPrefix(prefix: string): PrefixIndexes {
		// A pending delete does not have all of its tombstones yet, but it is newer than any existing tombstone.
		const deleted =
			this.#pendingDelete?.hasKeyWithPrefix(prefix) === true
				? this.#pendingDelete.index
				: this.#tombstones.newestIndexUnder(prefix);
		return {
			deleted,
			floor: this.#tombstones.floor,
			table: this.tableIndex(),
		};
	}
}

/** A consistent view of the table, which later writes do not change. */
export interface KvSnapshot {
	readonly index: number;
	readonly records: IterableIterator<KvRecord>;
	/** Tombstones up to this index have been dropped. */
	readonly floor: number;
	readonly tombstones: IterableIterator<Tombstone>;
}
