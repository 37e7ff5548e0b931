import { foldCase } from "./byte-order.ts";
import type { WriteOrigin } from "./records.ts";
import { asksForBookkeeping, isBookkeeping } from "./timeline-bookkeeping.ts";
import type {
	ChangeRecord,
	NewChange,
	TimelineQuestion,
	TimelineRecord,
	TimelineSnapshot,
} from "./timeline-records.ts";

/** Limits of the list. Beyond any of them, the oldest changes are forgotten. */
export const timelineChangesMax = 20_000;
const timelineBytesMax = 8 * 1024 * 1024;
export const timelineAgeMaxMs = 24 * 3600_000;

/** An object that changes more often than this within `flappingMs` has a single entry from then on, until it is quiet for as long. */
const flappingChangesMax = 20;
const flappingMs = 5 * 60_000;

/** If one write changes more keys than this, they have one entry together. */
const keysPerWriteMax = 20;

/** Measured: the objects and the array for each change, without texts. */
const changeBytes = 250;

/** Number of changes in one record of a snapshot. Encoding them takes less than a millisecond. */
const changesPerRecord = 250;

/** A change as the tables report it. */
export type Change = Omit<ChangeRecord, "index" | "order" | "timeMs" | "author" | "note">;

interface Entry {
	readonly record: ChangeRecord;
	/** The name of the changed object, by `objectOf`. */
	readonly object: string;
	/** Position of the previous change of the same object, or -1. */
	readonly previous: number;
}

interface ReadDependencies {
	/** Returns whether a change may be in the answer. */
	readonly mayRead: (change: ChangeRecord) => boolean;
	/** Returns whether a node has an instance of the service that the question names. */
	readonly hosts: (node: string) => boolean;
	/** Adds what only other tables know. */
	readonly complete: (change: ChangeRecord) => ChangeRecord;
}

/**
 * Remembers the latest changes, with their time and author. All servers have the same list, because it depends only on the commands.
 * Changes without a time are left out: log entries of version 0.1.0 have none.
 *
 * Tables call `add` for each change. A write begins with `begin` and ends with `end`, which drops the changes if the write failed.
 */
export class Timeline {
	/** The list, oldest first, with gaps. The entry at position p is `#entries[p - #dropped]`. */
	#entries: (Entry | undefined)[] = [];
	readonly #results = new WeakMap<TimelineQuestion, { end: number; readonly answer: TimelineRecord }>();
	/** Number of positions that were removed from the beginning of the array. */
	#dropped = 0;
	/** Position of the oldest entry, unless it is a gap. */
	#first = 0;
	#size = 0;
	#sizeBytes = 0;
	#sinceMs: number | undefined;
	/** Position of the latest change of each object. */
	readonly #latest = new Map<string, number>();
	/** Time of the last change of each service and node in the catalog, by `objectName`. It stays when the change is forgotten. */
	readonly #lastChanged = new Map<string, number>();

	#leader = "";

	#index = 0;
	#origin: WriteOrigin | undefined;
	#pending: Change[] = [];
	/** Services and nodes that the current write changed; false if it removed them. */
	readonly #touched = new Map<string, boolean>();

	/** Log index of the newest change; 1 without any. */
	get index(): number {
		return this.#entries.at(-1)?.record.index ?? 1;
	}

	/** The node that the last `leaderChanged` named, or an empty string. */
	get leader(): string {
		return this.#leader;
	}

	/** Notes which node leads now, as a change of the current write. */
	leaderChanged(node: string): void {
		if (node === this.#leader) return;
		this.add({ kind: "leader", node, ...(this.#leader === "" ? {} : { before: this.#leader }), after: node });
		this.#leader = node;
	}

	/** Number of changes in the list. */
	get size(): number {
		return this.#size;
	}

	begin(index: number, origin: WriteOrigin | undefined): void {
		this.#index = index;
		this.#origin = origin === undefined || origin.timeMs === 0 ? undefined : origin;
	}

	/** Whether the current write has a time. Tables need not describe their changes otherwise. */
	get isRecording(): boolean {
		return this.#origin !== undefined;
	}

	/** Adds a change of the current write. */
	add(change: Change | undefined): void {
		if (change !== undefined && this.#origin !== undefined) this.#pending.push(change);
	}

	/** Adds the deletion of many keys. `ends` are the first and the last one in byte order. */
	addDeleted(ends: readonly [string, string], count: number): void {
		const changes = ends.map((key): Change => ({ kind: "key", key, before: null }));
		this.add({ ...dirChange(changes), changes: count });
	}

	/** Notes that the current write changed a service or node, or a check that counts for it. */
	touch(kind: "service" | "node", name: string, exists: boolean): void {
		if (this.#origin !== undefined) this.#touched.set(objectName(kind, name), exists);
	}

	/** Returns the time of the last change of a service or node that exists, if it is known. */
	lastChangedMs(kind: "service" | "node", name: string): number | undefined {
		return this.#lastChanged.get(objectName(kind, name));
	}

	/** Ends a write. Returns whether the list has changed. */
	end(happened: boolean): boolean {
		const origin = this.#origin;
		this.#origin = undefined;
		if (origin === undefined || this.#pending.length + this.#touched.size === 0) return false;
		const pending = this.#pending;
		this.#pending = [];
		if (happened) {
			for (const [name, exists] of this.#touched) {
				if (exists) this.#lastChanged.set(name, origin.timeMs);
				else this.#lastChanged.delete(name);
			}
			let order = 0;
			for (const change of withoutImplied(pending)) this.#put(completed(change, this.#index, order++, origin));
			this.#forgetOldest(origin.timeMs);
		}
		this.#touched.clear();
		return happened;
	}

	/**
	 * Selects changes. A blocking query passes the same question again after each write, and gets the same answer until a new change
	 * matches.
	 */
	read(question: TimelineQuestion, deps: ReadDependencies): TimelineRecord {
		const end = this.#dropped + this.#entries.length;
		const matches = matcher(question, deps);
		const known = this.#results.get(question);
		if (known !== undefined && !this.#hasMatch(known.end, matches)) {
			known.end = end;
			return known.answer;
		}
		const answer = this.#select(question, matches, deps.complete);
		this.#results.set(question, { end, answer });
		return answer;
	}

	/** Returns whether a change matches that was added at a position or later. */
	#hasMatch(position: number, matches: (record: ChangeRecord) => boolean): boolean {
		for (let at = this.#dropped + this.#entries.length - 1; at >= position; at--) {
			const record = this.#at(at)?.record;
			if (record !== undefined && matches(record)) return true;
		}
		return false;
	}

	#select(
		{ before, limit }: TimelineQuestion,
		matches: (record: ChangeRecord) => boolean,
		complete: ReadDependencies["complete"],
	): TimelineRecord {
		const changes: ChangeRecord[] = [];
		let next: string | undefined;
		for (let at = this.#entries.length - 1; at >= this.#first - this.#dropped; at--) {
			const record = this.#entries[at]?.record;
			if (record === undefined || (before !== undefined && !isBefore(record, before)) || !matches(record)) continue;
			const last = changes[limit - 1];
			if (last !== undefined) {
				next = `${last.index}.${last.order}`;
				break;
			}
			changes.push(Object.freeze(complete(record)));
		}
		return { sinceMs: this.#sinceMs, changes, next };
	}

	/** Returns the list in parts, as it is now. */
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

	/** Adds a part of a snapshot to a new, empty list. */
	load({ sinceMs, leader, changes = [], lastChanged = [] }: TimelineSnapshot): void {
		if (leader !== undefined) this.#leader = leader;
		if (sinceMs !== undefined) this.#sinceMs = sinceMs;
		for (const [name, timeMs] of lastChanged) this.#lastChanged.set(name, timeMs);
		for (const change of changes) this.#append(change, objectOf(change));
	}

	#put(record: NewChange): void {
		this.#sinceMs ??= record.timeMs;
		const object = objectOf(record);
		const latest = this.#at(this.#latest.get(object) ?? -1);
		// Most objects change rarely.
		if (latest === undefined || latest.record.timeMs <= record.timeMs - flappingMs) {
			this.#append(record, object);
			return;
		}
		const isFlapping = latest.record.firstMs !== undefined;
		const recent = isFlapping ? [this.#latest.get(object) ?? -1] : this.#recentChanges(object, record.timeMs);
		if (!isFlapping && recent.length < flappingChangesMax) {
			this.#append(record, object);
			return;
		}
		// The object changes all the time: one entry replaces the recent ones.
		const oldest = this.#at(recent.at(-1) ?? -1)?.record ?? record;
		let changes = record.changes ?? 1;
		for (const position of recent) changes += this.#at(position)?.record.changes ?? 1;
		for (const position of recent) this.#remove(position);
		record.before = oldest.before;
		record.changes = changes;
		record.firstMs = oldest.firstMs ?? oldest.timeMs;
		this.#append(record, object);
	}

	/** Returns the positions of an object's changes in the last minutes, latest first. */
	#recentChanges(object: string, nowMs: number): number[] {
		const positions: number[] = [];
		let position = this.#latest.get(object) ?? -1;
		while (positions.length < flappingChangesMax) {
			const entry = this.#at(position);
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
		this.#sizeBytes += sizeOf(record);
	}

	#at(position: number): Entry | undefined {
		return position < this.#first ? undefined : this.#entries[position - this.#dropped];
	}

	#remove(position: number): void {
		const entry = this.#at(position);
		if (entry === undefined) return;
		this.#entries[position - this.#dropped] = undefined;
		this.#size--;
		this.#sizeBytes -= sizeOf(entry.record);
		if (this.#latest.get(entry.object) === position) this.#latest.delete(entry.object);
	}

	#forgetOldest(nowMs: number): void {
		for (const end = this.#dropped + this.#entries.length; this.#first < end; this.#first++) {
			const record = this.#at(this.#first)?.record;
			if (record === undefined) continue;
			const isFull = this.#size > timelineChangesMax || this.#sizeBytes > timelineBytesMax;
			if (!isFull && record.timeMs > nowMs - timelineAgeMaxMs) break;
			this.#remove(this.#first);
			this.#sinceMs = record.timeMs;
		}
		// Removing entries one by one would copy the array each time.
		const gone = this.#first - this.#dropped;
		if (gone < 1024 || gone < this.#entries.length / 2) return;
		this.#entries = this.#entries.slice(gone);
		this.#dropped = this.#first;
	}
}

function objectName(kind: "service" | "node", name: string): string {
	return `${kind} ${foldCase(name)}`;
}

/** Adds the fields of a write to a change. It writes into the same object, because copies would double what the timeline costs. */
function completed(change: Change, index: number, order: number, { timeMs, author, note }: WriteOrigin): NewChange {
	const record = change as NewChange;
	record.index = index;
	record.order = order;
	record.timeMs = timeMs;
	if (author !== "") record.author = author;
	if (note !== undefined) record.note = note;
	return record;
}

/** Returns a text that is the same for all changes of an object. That of a key is the key itself, which needs no memory. */
function objectOf({ kind, node, serviceId, checkId, key, session }: Change): string {
	if (kind === "key") return key ?? "";
	if (key !== undefined) return `\0${kind} ${key}`;
	if (kind === "leader") return "\0leader";
	if (checkId !== undefined) return `\0${kind} ${node}\0${checkId}`;
	return `\0${kind} ${node ?? ""}\0${serviceId ?? session ?? ""}`;
}

function sizeOf(record: ChangeRecord): number {
	const { node = "", serviceName = "", serviceId = "", checkId = "", checkName = "", key = "", session = "" } = record;
	const { output = "", author = "", note = "" } = record;
	const before = record.before ?? "";
	const after = record.after ?? "";
	const names =
		node.length + serviceName.length + serviceId.length + checkId.length + checkName.length + session.length;
	// The key is also in the name of the object.
	return (
		changeBytes + names + key.length * 2 + before.length + after.length + output.length + author.length + note.length
	);
}

function isBefore(record: ChangeRecord, { index, order }: { readonly index: number; readonly order: number }): boolean {
	return record.index < index || (record.index === index && record.order < order);
}

/**
 * Leaves out changes that others of the same write imply: new and removed checks of a new or removed service or node. Many keys become
 * one change of their folder.
 */
function withoutImplied(changes: readonly Change[]): readonly Change[] {
	if (changes.length === 1) return changes;
	const owners = new Set<string>();
	const keys: Change[] = [];
	for (const change of changes) {
		const isWhole = change.before === undefined || change.after === undefined;
		if (isWhole && change.kind === "service") owners.add(`${change.node}\0${change.serviceId}`);
		if (isWhole && change.kind === "node") owners.add(`${change.node}\0`);
		if (change.kind === "key") keys.push(change);
	}
	const isImplied = ({ kind, node, serviceId = "", before, after }: Change) =>
		kind === "check" && (before === undefined || after === undefined) && owners.has(`${node}\0${serviceId}`);
	const left = owners.size === 0 ? changes : changes.filter((change) => !isImplied(change));
	if (keys.length <= keysPerWriteMax) return left;
	return [...left.filter(({ kind }) => kind !== "key"), dirChange(keys)];
}

/** Returns one change for many keys: their common folder, and how many there are. */
function dirChange(changes: readonly Change[]): Change {
	let prefix = changes[0]?.key ?? "";
	for (const { key = "" } of changes) while (!key.startsWith(prefix)) prefix = prefix.slice(0, -1);
	const dir = prefix.slice(0, prefix.lastIndexOf("/") + 1);
	const existed = changes.some(({ before }) => before !== undefined);
	const exist = changes.some(({ after }) => after !== undefined);
	return {
		kind: "key",
		key: `${dir}*`,
		...(existed ? { before: null } : {}),
		...(exist ? { after: null } : {}),
		changes: changes.length,
	};
}

function matcher(
	question: TimelineQuestion,
	{ hosts, mayRead }: Pick<ReadDependencies, "hosts" | "mayRead">,
): (record: ChangeRecord) => boolean {
	const { sinceMs = 0, service, node, key, session, kinds, search = "" } = question;
	const hidesBookkeeping = !asksForBookkeeping(question);
	const serviceName = service === undefined ? undefined : foldCase(service);
	const nodeName = node === undefined ? undefined : foldCase(node);
	const words = search.toLowerCase().split(/\s+/);
	return (record) => {
		if (record.timeMs < sinceMs) return false;
		if (kinds !== undefined && !kinds.includes(record.kind)) return false;
		if (nodeName !== undefined && (record.node === undefined || !isNamed(record.node, nodeName))) return false;
		if (session !== undefined && record.session !== session) return false;
		if (key !== undefined && !isBelow(record, key)) return false;
		if (serviceName !== undefined && !concernsService(record, serviceName, hosts)) return false;
		if (hidesBookkeeping && isBookkeeping(record)) return false;
		// Search last, so that no answer depends on a text that the token may not read.
		return mayRead(record) && (search === "" || hasWords(record, words));
	};
}

function concernsService(record: ChangeRecord, serviceName: string, hosts: ReadDependencies["hosts"]): boolean {
	if (record.serviceName !== undefined) return isNamed(record.serviceName, serviceName);
	return (record.kind === "check" || record.kind === "node") && hosts(record.node ?? "");
}

function hasWords(record: ChangeRecord, words: readonly string[]): boolean {
	const { node, serviceName, serviceId, checkName, key, session, output, author, note } = record;
	const text = [node, serviceName, serviceId, checkName, key, session, output, author, note].join("\n").toLowerCase();
	return words.every((word) => text.includes(word));
}

/** Compares a name with one in lower case. */
function isNamed(name: string, lowerCase: string): boolean {
	return name === lowerCase || (name.length === lowerCase.length && foldCase(name) === lowerCase);
}

/** Returns whether a key begins with a prefix. A change of a whole folder (`app/*`) also counts for the keys in it. */
function isBelow({ key, changes }: ChangeRecord, prefix: string): boolean {
	if (key === undefined) return false;
	return key.startsWith(prefix) || (changes !== undefined && key.endsWith("*") && prefix.startsWith(key.slice(0, -1)));
}
