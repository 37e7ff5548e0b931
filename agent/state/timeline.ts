import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import { parseIncidentKey } from "../../protocol/routes/incidents.ts";
import { foldCase } from "./byte-order.ts";
import type { WriteOrigin } from "./records.ts";
import { isBookkeeping, selectsBookkeeping } from "./timeline-bookkeeping.ts";
import type { ChangeRecord, NewChange, TimelineQuery, TimelineRecord, TimelineSnapshot } from "./timeline-records.ts";

/** Limits of the timeline. When any of them is exceeded, the oldest changes are dropped. */
export const timelineChangesMax = 20_000;
const timelineBytesMax = 8 * 1024 * 1024;
export const timelineAgeMaxMs = 24 * 3600_000;

/**
 * If an object has more than `flappingChangesMax` changes within `flappingMs`, it is flapping. Its changes are then
 * merged into a single entry until it has not changed for `flappingMs`.
 */
const flappingChangesMax = 20;
const flappingMs = 5 * 60_000;

/** If one write changes more keys than this, they share a single entry. */
const keysPerWriteMax = 20;

/** Measured memory per change for its objects and array slot, excluding strings. */
const changeBytes = 250;
/** Estimated memory for each status in `checks`, excluding its ID. */
const checkBytes = 40;

/** Number of changes in one record of a snapshot. Encoding them takes less than a millisecond. */
const changesPerRecord = 250;

/** A change as the tables report it. */
export type Change = Omit<ChangeRecord, "index" | "order" | "timeMs" | "author" | "note">;

interface Entry {
	readonly record: ChangeRecord;
	/** Identifies the changed object (see `objectKey`). */
	readonly object: string;
	/** Position of the previous change to the same object, or -1. */
	readonly previous: number;
}

interface ReadDependencies {
	/** Returns whether the caller is allowed to see a change. */
	readonly mayRead: (change: ChangeRecord) => boolean;
	/** Returns whether a node has an instance of the queried service. */
	readonly hostsService: (node: string) => boolean;
	/** Adds details that come from other tables. */
	readonly addDetails: (change: ChangeRecord) => ChangeRecord;
}

/**
 * Keeps the latest changes to the state, with their time and author. All servers have the same timeline, because it is
 * derived only from the commands in the Raft log. Commands without a time, such as those written by version 0.1.0, are
 * left out.
 *
 * A write starts with `begin`. Tables then call `add` for each change. Finally, `end` stores the changes, or drops them
 * if the write failed.
 */
export class Timeline {
	/**
	 * The entries, oldest first. A removed entry leaves a gap (undefined). Each entry has a position that never changes:
	 * the entry at position p is `#entries[p - #dropped]`.
	 */
	#entries: (Entry | undefined)[] = [];
	/** The last result for each query object, and the position up to which that result is known to be current. */
	readonly #results = new WeakMap<TimelineQuery, { end: number; readonly result: TimelineRecord }>();
	/** Number of positions that were removed from the beginning of the array. */
	#dropped = 0;
	/** Position of the oldest entry, or of a gap before it. */
	#first = 0;
	#size = 0;
	#sizeBytes = 0;
	/** The timeline is complete from this time on. Undefined until the first change. */
	#sinceMs: number | undefined;
	/** Position of the latest change to each object. */
	readonly #latest = new Map<string, number>();
	/**
	 * When each service and node in the catalog last changed, keyed by `objectName`. The time is kept even after the
	 * change is dropped.
	 */
	readonly #lastChanged = new Map<string, number>();

	#leader = "";

	// The state of the current write.
	#index = 0;
	#origin: WriteOrigin | undefined;
	#pending: Change[] = [];
	/** Services and nodes that the current write changed. The value is false if it removed them. */
	readonly #touched = new Map<string, boolean>();

	/** Log index of the newest change, or 1 if there are no changes. */
	get index(): number {
		return this.#entries.at(-1)?.record.index ?? 1;
	}

	/** The node that was last passed to `leaderChanged`, or an empty string. */
	get leader(): string {
		return this.#leader;
	}

	/** Records the new leader as a change of the current write. The same leader counts again if the write has a note. */
	leaderChanged(node: string): void {
		if (node === this.#leader && this.#origin?.note === undefined) return;
		const previousLeader = this.#leader === "" || this.#leader === node ? {} : { before: this.#leader };
		this.add({ kind: "leader", node, ...previousLeader, after: node });
		this.#leader = node;
	}

	/** Number of changes in the timeline. */
	get size(): number {
		return this.#size;
	}

	begin(index: number, origin: WriteOrigin | undefined): void {
		this.#index = index;
		this.#origin = origin === undefined || origin.timeMs === 0 ? undefined : origin;
	}

	/** Whether the current write has a time. If it does not, tables do not need to describe their changes. */
	get isRecording(): boolean {
		return this.#origin !== undefined;
	}

	/** Adds a change of the current write. */
	add(change: Change | undefined): void {
		if (change !== undefined && this.#origin !== undefined) this.#pending.push(change);
	}

	/** Adds the deletion of many keys as a single change. `firstAndLastKey` determines their common directory. */
	addDeleted(firstAndLastKey: readonly [string, string], count: number): void {
		const changes = firstAndLastKey.map((key): Change => ({ kind: "key", key, before: null }));
		this.add({ ...summarizeKeyChanges(changes), changes: count });
	}

	/** Records that the current write changed a service or node, or a check that applies to it. */
	touch(kind: "service" | "node", name: string, exists: boolean): void {
		if (this.#origin !== undefined) this.#touched.set(objectName(kind, name), exists);
	}

	/** Returns the time of the last change of a service or node that exists, if it is known. */
	lastChangedMs(kind: "service" | "node", name: string): number | undefined {
		return this.#lastChanged.get(objectName(kind, name));
	}

	/** Ends a write. Returns whether the timeline has changed. */
	end(isCommitted: boolean): boolean {
		const origin = this.#origin;
		this.#origin = undefined;
		if (origin === undefined || this.#pending.length + this.#touched.size === 0) return false;

		const pending = this.#pending;
		this.#pending = [];
		if (isCommitted) {
			for (const [name, exists] of this.#touched) {
				if (exists) this.#lastChanged.set(name, origin.timeMs);
				else this.#lastChanged.delete(name);
			}

			let order = 0;
			for (const change of withoutImplied(markDeregistration(pending)))
				this.#appendOrMerge(stampChange(change, this.#index, order++, origin));
			this.#dropOldest(origin.timeMs);
		}

		this.#touched.clear();
		return isCommitted;
	}

	/**
	 * Returns the changes that match a query. A blocking query passes the same query object after each write, and
	 * receives the same result until a new change matches.
	 */
	read(query: TimelineQuery, deps: ReadDependencies): TimelineRecord {
		const end = this.#dropped + this.#entries.length;
		const matches = createMatcher(query, deps);
		const cached = this.#results.get(query);
		if (cached !== undefined && !this.#hasMatch(cached.end, matches)) {
			cached.end = end;
			return cached.result;
		}

		const result = this.#select(query, matches, deps.addDetails);
		this.#results.set(query, { end, result });
		return result;
	}

	/** Returns whether any change at or after `position` matches. */
	#hasMatch(position: number, matches: (record: ChangeRecord) => boolean): boolean {
		for (let at = this.#dropped + this.#entries.length - 1; at >= position; at--) {
			const record = this.#entryAt(at)?.record;
			if (record !== undefined && matches(record)) return true;
		}
		return false;
	}

	#select(
		{ before, limit }: TimelineQuery,
		matches: (record: ChangeRecord) => boolean,
		addDetails: ReadDependencies["addDetails"],
	): TimelineRecord {
		const changes: ChangeRecord[] = [];
		let next: string | undefined;

		for (let at = this.#entries.length - 1; at >= this.#first - this.#dropped; at--) {
			const record = this.#entries[at]?.record;
			if (record === undefined) continue;
			const isOnEarlierPage = before !== undefined && !isBefore(record, before);
			if (isOnEarlierPage || !matches(record)) continue;

			// If the page is already full, this match shows that there is a next page.
			const last = changes[limit - 1];
			if (last !== undefined) {
				next = `${last.index}.${last.order}`;
				break;
			}
			changes.push(Object.freeze(addDetails(record)));
		}

		return { sinceMs: this.#sinceMs, changes, next };
	}

	/** Returns the current timeline, split into parts. */
	snapshot(): Iterable<TimelineSnapshot> {
		const records = this.#entries.flatMap((entry) => (entry === undefined ? [] : [entry.record]));
		const lastChanged = [...this.#lastChanged];
		const sinceMs = this.#sinceMs;
		const leader = this.#leader;

		return (function* parts(): Generator<TimelineSnapshot> {
			if (sinceMs === undefined) return;
			yield { sinceMs, leader };
			for (let from = 0; from < lastChanged.length; from += changesPerRecord)
				yield { lastChanged: lastChanged.slice(from, from + changesPerRecord) };
			for (let from = 0; from < records.length; from += changesPerRecord)
				yield { changes: records.slice(from, from + changesPerRecord) };
		})();
	}

	/** Loads one part of a snapshot into a new timeline. */
	load({ sinceMs, leader, changes = [], lastChanged = [] }: TimelineSnapshot): void {
		if (leader !== undefined) this.#leader = leader;
		if (sinceMs !== undefined) this.#sinceMs = sinceMs;
		for (const [name, timeMs] of lastChanged) this.#lastChanged.set(name, timeMs);
		for (const change of changes) this.#append(change, objectKey(change));
	}

	/** Appends a change, or merges it with the object's recent changes if the object is flapping. */
	#appendOrMerge(record: NewChange): void {
		this.#sinceMs ??= record.timeMs;
		const object = objectKey(record);
		const latest = this.#entryAt(this.#latest.get(object) ?? -1);

		// Fast path: the object has not changed recently, so it cannot be flapping.
		if (latest === undefined || latest.record.timeMs <= record.timeMs - flappingMs) {
			this.#append(record, object);
			return;
		}

		// Only merged entries have `firstMs`, so the object was already flapping if its latest entry has that field.
		const wasFlapping = latest.record.firstMs !== undefined;
		const recent = wasFlapping ? [this.#latest.get(object) ?? -1] : this.#recentChanges(object, record.timeMs);
		if (!wasFlapping && recent.length < flappingChangesMax) {
			this.#append(record, object);
			return;
		}

		// The object is flapping, so replace its recent entries with a single one.
		const oldest = this.#entryAt(recent.at(-1) ?? -1)?.record ?? record;
		let changes = record.changes ?? 1;
		for (const position of recent) changes += this.#entryAt(position)?.record.changes ?? 1;
		for (const position of recent) this.#remove(position);

		record.before = oldest.before;
		record.checks = oldest.checks;
		if (record.starting === "before" || oldest.starting === "before")
			record.starting = oldest.starting === "before" ? "before" : undefined;
		record.changes = changes;
		record.firstMs = oldest.firstMs ?? oldest.timeMs;
		this.#append(record, object);
	}

	/** Returns the positions of an object's changes within the last `flappingMs`, newest first. */
	#recentChanges(object: string, nowMs: number): number[] {
		const positions: number[] = [];
		let position = this.#latest.get(object) ?? -1;
		while (positions.length < flappingChangesMax) {
			const entry = this.#entryAt(position);
			if (entry === undefined || entry.record.timeMs <= nowMs - flappingMs) break;
			positions.push(position);
			position = entry.previous;
		}
		return positions;
	}

	#append(record: ChangeRecord, object: string): void {
		const previous = this.#latest.get(object) ?? -1;
		this.#latest.set(object, this.#dropped + this.#entries.length);
		this.#entries.push({ record, object, previous });
		this.#size++;
		this.#sizeBytes += estimateBytes(record);
	}

	#entryAt(position: number): Entry | undefined {
		return position < this.#first ? undefined : this.#entries[position - this.#dropped];
	}

	#remove(position: number): void {
		const entry = this.#entryAt(position);
		if (entry === undefined) return;
		this.#entries[position - this.#dropped] = undefined;
		this.#size--;
		this.#sizeBytes -= estimateBytes(entry.record);
		if (this.#latest.get(entry.object) === position) this.#latest.delete(entry.object);
	}

	#dropOldest(nowMs: number): void {
		for (const end = this.#dropped + this.#entries.length; this.#first < end; this.#first++) {
			const record = this.#entryAt(this.#first)?.record;
			if (record === undefined) continue;
			const isFull = this.#size > timelineChangesMax || this.#sizeBytes > timelineBytesMax;
			if (!isFull && record.timeMs > nowMs - timelineAgeMaxMs) break;
			this.#remove(this.#first);
			this.#sinceMs = record.timeMs;
		}

		// Shrink the array in batches, because removing entries one by one would copy it each time.
		const unusedCount = this.#first - this.#dropped;
		if (unusedCount < 1024 || unusedCount < this.#entries.length / 2) return;
		this.#entries = this.#entries.slice(unusedCount);
		this.#dropped = this.#first;
	}
}

function objectName(kind: "service" | "node", name: string): string {
	return `${kind} ${foldCase(name)}`;
}

/**
 * Adds the write's index, time and author to a change. It modifies the object in place, because copying would double
 * the cost of the timeline.
 */
function stampChange(change: Change, index: number, order: number, { timeMs, author, note }: WriteOrigin): NewChange {
	const record = change as NewChange;
	record.index = index;
	record.order = order;
	record.timeMs = timeMs;
	if (author !== "") record.author = author;
	if (note !== undefined) record.note = note;
	return record;
}

/**
 * Returns a string that is the same for all changes to one object. For a KV key, this is the key itself, which needs no
 * extra memory. All other kinds begin with NUL, to keep them apart from KV keys.
 */
function objectKey({ kind, node, serviceId, checkId, key, session }: Change): string {
	if (kind === "key") return key ?? "";
	if (key !== undefined) return `\0${kind} ${key}`;
	if (kind === "leader") return "\0leader";
	if (checkId !== undefined) return `\0${kind} ${node}\0${checkId}`;
	return `\0${kind} ${node ?? ""}\0${serviceId ?? session ?? ""}`;
}

function estimateBytes(record: ChangeRecord): number {
	const { node = "", serviceName = "", serviceId = "", checkId = "", checkName = "", key = "", session = "" } = record;
	const { output = "", author = "", note = "" } = record;
	const before = record.before ?? "";
	const after = record.after ?? "";
	const namesLength =
		node.length + serviceName.length + serviceId.length + checkId.length + checkName.length + session.length;

	// The key counts twice, because the entry's `object` may hold a second copy of it.
	return (
		changeBytes +
		namesLength +
		Object.keys(record.checks ?? {}).reduce((sum, id) => sum + id.length + checkBytes, 0) +
		key.length * 2 +
		before.length +
		after.length +
		output.length +
		author.length +
		note.length
	);
}

function isBefore(record: ChangeRecord, { index, order }: { readonly index: number; readonly order: number }): boolean {
	return record.index < index || (record.index === index && record.order < order);
}

/** Marks the instances that a write removes from a failed node, unless it also removes that node. */
function markDeregistration(changes: readonly Change[]): readonly Change[] {
	const isOnFailedNode = ({ checks }: Change) => checks?.["serfHealth"] === "critical";
	if (!changes.some(isOnFailedNode)) return changes;

	const removedNodes = new Set(
		changes.filter(({ kind, after }) => kind === "node" && after === undefined).map(({ node }) => foldCase(node ?? "")),
	);
	return changes.map((change) =>
		isOnFailedNode(change) && !removedNodes.has(foldCase(change.node ?? ""))
			? { ...change, isDeregistered: true }
			: change,
	);
}

/**
 * Drops changes that are implied by others in the same write: checks that were added or removed together with their
 * service or node. If many keys changed, they are merged into one change for their directory.
 */
function withoutImplied(changes: readonly Change[]): readonly Change[] {
	if (changes.length === 1) return changes;

	// The services and nodes that this write added or removed, as "NODE\0SERVICE_ID" (with an empty ID for a node).
	const owners = new Set<string>();
	const keys: Change[] = [];
	for (const change of changes) {
		const isAddedOrRemoved = change.before === undefined || change.after === undefined;
		if (isAddedOrRemoved && change.kind === "service") owners.add(`${change.node}\0${change.serviceId}`);
		if (isAddedOrRemoved && change.kind === "node") owners.add(`${change.node}\0`);
		if (change.kind === "key") keys.push(change);
	}

	const isImplied = ({ kind, node, serviceId = "", before, after }: Change) =>
		kind === "check" && (before === undefined || after === undefined) && owners.has(`${node}\0${serviceId}`);
	const remaining = owners.size === 0 ? changes : changes.filter((change) => !isImplied(change));

	if (keys.length <= keysPerWriteMax) return remaining;
	return [...remaining.filter(({ kind }) => kind !== "key"), summarizeKeyChanges(keys)];
}

/** Summarizes changes to many keys as one change, with their common directory (such as `app/*`) and their count. */
function summarizeKeyChanges(changes: readonly Change[]): Change {
	let prefix = changes[0]?.key ?? "";
	for (const { key = "" } of changes) while (!key.startsWith(prefix)) prefix = prefix.slice(0, -1);

	const dir = prefix.slice(0, prefix.lastIndexOf("/") + 1);
	const existedBefore = changes.some(({ before }) => before !== undefined);
	const existsAfter = changes.some(({ after }) => after !== undefined);
	return {
		kind: "key",
		key: `${dir}*`,
		...(existedBefore ? { before: null } : {}),
		...(existsAfter ? { after: null } : {}),
		changes: changes.length,
	};
}

function createMatcher(
	query: TimelineQuery,
	{ hostsService, mayRead }: Pick<ReadDependencies, "hostsService" | "mayRead">,
): (record: ChangeRecord) => boolean {
	const { sinceMs = 0, service, node, key, session, kinds, search = "" } = query;
	const hidesBookkeeping = !selectsBookkeeping(query);
	const serviceName = service === undefined ? undefined : foldCase(service);
	const nodeName = node === undefined ? undefined : foldCase(node);
	const words = search.toLowerCase().split(/\s+/);

	// Changes are read newest first, so the removal of a node's last instance is seen before the node's earlier changes.
	const previousHosts = new Set<string>();
	const isHost = (name: string) => previousHosts.has(name) || hostsService(name);

	return (record) => {
		if (record.timeMs < sinceMs) return false;
		if (kinds !== undefined && !kinds.includes(record.kind)) return false;
		if (nodeName !== undefined && (record.node === undefined || !isNamed(record.node, nodeName))) return false;
		if (session !== undefined && record.session !== session) return false;
		if (key !== undefined && !matchesPrefix(record, key)) return false;
		if (serviceName !== undefined && !concernsService(record, serviceName, isHost)) return false;
		if (serviceName !== undefined && record.kind === "service") previousHosts.add(record.node ?? "");
		if (hidesBookkeeping && isBookkeeping(record)) return false;
		// Search last, so that no result depends on text that the token is not allowed to read.
		return mayRead(record) && (search === "" || hasWords(record, words));
	};
}

/** Returns whether a change concerns a service directly, or a node (or node check) on which it has an instance. */
function concernsService(
	record: ChangeRecord,
	serviceName: string,
	hostsService: ReadDependencies["hostsService"],
): boolean {
	if (record.serviceName !== undefined) return isNamed(record.serviceName, serviceName);
	return (record.kind === "check" || record.kind === "node") && hostsService(record.node ?? "");
}

function hasWords(record: ChangeRecord, words: readonly string[]): boolean {
	const { node, serviceName, serviceId, checkName, key, session, output, author, note } = record;
	const fields = [node, serviceName, serviceId, checkName, key, session, output, author, note];
	const text = [...fields, ...displayedNames(record)].join("\n").toLowerCase();
	return words.every((word) => text.includes(word));
}

/** Returns the names that the web UI shows for a change: that of its instance or route, and a registered address. */
function displayedNames({ kind, node = "", serviceId, key = "", before, after }: ChangeRecord) {
	return [
		serviceId && shortInstanceName({ ID: serviceId, Node: node }),
		parseIncidentKey(key)?.Address,
		...(kind === "service" || kind === "node" ? [before, after] : []),
	];
}

/** Compares a name with a lowercase name, ignoring case. */
function isNamed(name: string, lowerCase: string): boolean {
	return name === lowerCase || (name.length === lowerCase.length && foldCase(name) === lowerCase);
}

/**
 * Returns whether a change's key begins with a prefix. A change to a whole directory (`app/*`) also matches any prefix
 * inside that directory.
 */
function matchesPrefix({ key, changes }: ChangeRecord, prefix: string): boolean {
	if (key === undefined) return false;
	if (key.startsWith(prefix)) return true;

	const isDirectoryChange = changes !== undefined && key.endsWith("*");
	return isDirectoryChange && prefix.startsWith(key.slice(0, -1));
}
