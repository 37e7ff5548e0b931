import { withoutPause } from "../../lib/async/steps.ts";
import { sameBytes } from "../../lib/collections/bytes.ts";
import { DiscoError } from "../../lib/errors.ts";
import { compareUtf8 } from "../../lib/json/index.ts";
import type {
	KvChange,
	KvChanged,
	KvChangeOptions,
	KvChangePermissions,
	KvImportEntry,
	KvPreview,
	Server,
} from "../endpoints/index.ts";
import type { KvRecord, KvRevision, StateStore, TxnOperation } from "../state/index.ts";
import type { KvSecrets } from "./kv-secrets.ts";

/**
 * The maximum number of writes in one change. There is a limit because applying each write blocks the server for up to
 * ten microseconds. Deleting a whole prefix counts as one write.
 */
const writesMax = 4_096;
/** Bounds the bytes that an operation needs in the log in addition to its key and value. */
const operationBytesMax = 128;

/**
 * The transaction that performs a change. Its operations are conditional, so it fails if one of their keys was written
 * after the plan was made.
 */
export interface KvPlan {
	readonly operations: readonly TxnOperation[];
	readonly changed: Omit<KvChanged, "index">;
	readonly preview: KvPreview;
}

type Change<Kind extends KvChange["kind"]> = KvChange & { readonly kind: Kind };
type Source = Pick<Server, "store" | "entryBytesMax"> & { readonly secrets: KvSecrets };
/** A secret has its plain value here. It is encrypted again on its way into the log. */
type Content = Pick<KvRecord, "value" | "flags" | "secret">;
const noBytes = new Uint8Array();
const encoder = new TextEncoder();

/** Collects the operations of a change, and the keys that they create, change, leave as they are or delete. */
class PlanBuilder {
	readonly #store: StateStore;
	readonly #secrets: KvSecrets;
	readonly #entryBytesMax: number;
	readonly #permissions: KvChangePermissions | undefined;
	readonly #operations: TxnOperation[] = [];
	readonly created: string[] = [];
	readonly changed: string[] = [];
	readonly equal: string[] = [];
	readonly deleted: string[] = [];
	/** The existing records that the change depends on. */
	readonly #seen: KvRecord[] = [];
	/** The records that the change overwrites or deletes, which an undo would have to write again. */
	readonly #replaced: KvRecord[] = [];
	readonly #locked: string[] = [];
	#erasesHistory = false;

	constructor({ store, secrets, entryBytesMax }: Source, { permissions }: KvChangeOptions) {
		this.#store = store;
		this.#secrets = secrets;
		this.#entryBytesMax = entryBytesMax;
		this.#permissions = permissions;
	}

	dependOn(record: KvRecord): void {
		this.#seen.push(record);
	}

	/** A key that becomes a secret loses its plain values. Only a write that `mayErase` them may change its value too. */
	write(key: string, { value, flags, secret }: Content, mayErase = false): void {
		this.#permissions?.requireWrite(key);
		const before = this.#store.kvGet(key).value;
		const index = before?.modifyIndex ?? 0;
		if (before !== undefined) this.dependOn(before);

		const current = before && this.#secrets.tryOpen(before);
		if (current?.flags === flags && sameBytes(current.value, value) && (current.secret || !secret)) {
			// The key already has this content, so only check that it is still unchanged when the transaction runs.
			this.equal.push(key);
			this.#addOperation({ verb: "check-index", key, index });
			return;
		}

		if (secret && before !== undefined && !before.secret) {
			if (!mayErase && !sameBytes(before.value, value))
				throw invalid(`a secret would erase the value and the history of ${key}; first mark that key, or delete it`);
			this.#erasesHistory = true;
		}

		if (before === undefined) this.created.push(key);
		else {
			this.changed.push(key);
			this.#replaced.push(before);
		}
		this.#addOperation({ verb: "cas", key, index, value, flags, ...(secret && { secret }) });
	}

	/** Gives a key the state of one of its revisions. Without a revision, the key is removed. */
	restore(key: string, revision: KvRevision | undefined): void {
		const value = revision && this.#secrets.openRevision(revision);
		if (revision === undefined || value === undefined) this.remove(key);
		else this.write(key, { ...revision, value });
	}

	remove(key: string): void {
		this.#permissions?.requireWrite(key);
		const record = this.#store.kvGet(key).value;
		if (record === undefined) return;
		this.#noteDeletion(record);
		this.#addOperation({ verb: "delete-cas", key, index: record.modifyIndex });
	}

	removeTree(prefix: string): void {
		this.#permissions?.requireTree(prefix);
		const { value } = withoutPause(this.#store.kvList(prefix));
		for (const record of value) this.#noteDeletion(record);
		if (value.length > 0) this.#addOperation({ verb: "delete-tree", key: prefix });
	}

	build(): KvPlan {
		const { created, changed, equal, deleted } = this;
		for (const names of [created, changed, equal, deleted]) names.sort(compareUtf8);
		const isEmpty = created.length + changed.length + deleted.length === 0;
		const operations = isEmpty ? [] : this.#operations;
		return { operations, changed: { created, changed, equal, deleted }, preview: this.#buildPreview() };
	}

	#buildPreview(): KvPreview {
		// Writing or creating a key raises the highest index, and only deleting keys lowers their number.
		const highestIndex = this.#seen.reduce((highest, { modifyIndex }) => Math.max(highest, modifyIndex), 0);
		const undoObstacle = this.#findUndoObstacle();
		return { id: `${highestIndex}-${this.#seen.length}`, locked: this.#locked, ...(undoObstacle && { undoObstacle }) };
	}

	#findUndoObstacle(): KvPreview["undoObstacle"] {
		if (!this.#fitsInOneChange([...this.created, ...this.changed, ...this.deleted], this.#replaced)) return "size";

		// An undo needs the revision of the change itself, and the one before it unless the key is new.
		const isKept =
			this.created.every((key) => this.#store.kvRevisionsMax(key) >= 1) &&
			this.#replaced.every(({ key }) => this.#store.kvRevisionsMax(key) >= 2);
		return isKept && !this.#erasesHistory ? undefined : "history";
	}

	/** Returns whether one change can have an operation for each of the keys, together with the records' values. */
	#fitsInOneChange(keys: readonly string[], records: readonly KvRecord[]): boolean {
		if (keys.length > writesMax) return false;

		const keyBytes = keys.reduce((sum, key) => sum + encoder.encode(key).length + operationBytesMax, 0);
		const valueBytes = records.reduce((sum, { value }) => sum + value.length, 0);
		return keyBytes + valueBytes <= this.#entryBytesMax;
	}

	#noteDeletion(record: KvRecord): void {
		this.dependOn(record);
		this.deleted.push(record.key);
		this.#replaced.push(record);
		if (record.session) this.#locked.push(record.key);
	}

	#addOperation(
		operation: Partial<TxnOperation & { readonly kind: "kv" }> & { readonly verb: string; readonly key: string },
	) {
		if (this.#operations.length >= writesMax) throw tooManyWrites();
		this.#operations.push({ kind: "kv", value: noBytes, flags: 0n, index: 0, session: "", ...operation });
	}
}

/**
 * Plans a change against the current state. Fails with `KV_CHANGE_INVALID`, `KV_NOT_FOUND`, `KV_CHANGE_TOO_LARGE`,
 * `KV_UNDO_IMPOSSIBLE`, `KV_CONFLICT`, `KV_SECRET_UNREADABLE` or `PERMISSION_DENIED`.
 */
export function planChange(server: Source, change: KvChange, options: KvChangeOptions): KvPlan {
	const { store } = server;
	const { permissions } = options;
	const plan = new PlanBuilder(server, options);

	switch (change.kind) {
		case "copy":
			return planCopy(server, change, { plan, permissions });
		case "import":
			for (const entry of lastEntryPerKey(change.entries)) plan.write(entry.key, entry, /* mayErase */ true);
			return plan.build();
		case "delete":
			for (const name of removeRedundantNames(change.names)) {
				if (name.endsWith("/")) plan.removeTree(name);
				else plan.remove(name);
			}
			return plan.build();
		case "undo":
			for (const { key, before } of previousStates(store, change.index, permissions)) plan.restore(key, before);
			return plan.build();
		case "rollback":
			permissions?.requireWrite(change.key);
			plan.restore(change.key, findRollbackTarget(store, change));
			return plan.build();
	}
}

function findRollbackTarget(store: StateStore, { key, index, expectedIndex }: Change<"rollback">): KvRevision {
	if ((store.kvGet(key).value?.modifyIndex ?? 0) !== expectedIndex)
		throw new DiscoError("KV_CONFLICT", `another client changed ${key} at the same time; nothing was written`);

	const revision = store.kvHistory(key).value.find((each) => each.index === index);
	if (revision === undefined) throw undoImpossible(`the history has no value of ${key} at index ${index}`);
	return revision;
}

function planCopy(
	{ store, secrets }: Source,
	{ from, to, isPrefix, isMove }: Change<"copy">,
	{ plan, permissions }: { readonly plan: PlanBuilder; readonly permissions: KvChangePermissions | undefined },
): KvPlan {
	if (to === "" && !isPrefix) throw invalid("the new name is empty");
	if (from === to) throw invalid(`the keys are already at ${from}`);

	const sources = readCopySources(store, from, isPrefix);
	const readable = permissions === undefined ? sources : sources.filter(({ key }) => permissions.mayRead(key));
	if (readable.length === 0) {
		const reason = isPrefix ? `no key begins with ${from}` : `key ${from} does not exist`;
		throw new DiscoError("KV_NOT_FOUND", `${reason}; nothing was written`);
	}
	if (readable.length > writesMax) throw tooManyWrites();

	const targetKey = (key: string) => to + key.slice(from.length);
	if (isMove) requireNoOverlap(readable, targetKey);
	for (const source of readable) {
		plan.dependOn(source);
		plan.write(targetKey(source.key), secrets.open(source));
		if (isMove) plan.remove(source.key);
	}

	const { changed, ...rest } = plan.build();
	const isFilteredByAcls = readable.length < sources.length;
	return { ...rest, changed: isFilteredByAcls ? { ...changed, filteredByAcls: true } : changed };
}

/** Returns the records under the prefix `from`, or the record of the key `from` if it exists. */
function readCopySources(store: StateStore, from: string, isPrefix: boolean): readonly KvRecord[] {
	if (isPrefix) return withoutPause(store.kvList(from)).value;

	const record = store.kvGet(from).value;
	return record === undefined ? [] : [record];
}

/** Fails if a moved key would replace another key that is also being moved. */
function requireNoOverlap(sources: readonly KvRecord[], targetKey: (key: string) => string): void {
	const names = new Set(sources.map(({ key }) => key));
	const overlapping = sources.find(({ key }) => names.has(targetKey(key)));
	if (overlapping !== undefined) {
		throw invalid(
			`${overlapping.key} would replace ${targetKey(overlapping.key)}, which is also being moved; move the keys to another prefix first`,
		);
	}
}

/** Returns the last entry of each key, as if they were written one after the other. */
function lastEntryPerKey(entries: readonly KvImportEntry[]): Iterable<KvImportEntry> {
	return new Map(entries.map((entry) => [entry.key, entry])).values();
}

/** Removes duplicates, and names that lie under a directory (`dir/`) that is also in the list. */
function removeRedundantNames(names: readonly string[]): readonly string[] {
	const sorted = [...new Set(names)].sort(compareUtf8);
	let dir: string | undefined;
	return sorted.filter((name) => {
		if (dir !== undefined && name.startsWith(dir)) return false;
		if (name.endsWith("/")) dir = name;
		return true;
	});
}

interface PreviousState {
	readonly key: string;
	/** The state before the change. Undefined if the key did not exist. */
	readonly before: KvRevision | undefined;
}

/**
 * Returns the state of each key before the write at `index`. Fails if one of those states is unknown, or if a key has
 * been written since.
 */
function previousStates(
	store: StateStore,
	index: number,
	permissions: KvChangePermissions | undefined,
): readonly PreviousState[] {
	const written = store.kvRevisionsAt(index);
	if (written.length === 0) {
		throw undoImpossible(`no write at index ${index} was found; it may no longer be in the history`);
	}
	if (permissions !== undefined && !written.every(({ key }) => permissions.mayRead(key))) {
		throw undoImpossible(`the write at index ${index} also changed keys that this token may not read`);
	}
	if (!hasAllKeys(store, index, written))
		throw undoImpossible(`the history does not have all keys that were written at index ${index}`);

	return written.map((revision) => {
		const { key } = revision;
		const revisions = store.kvHistory(key).value;
		const at = revisions.indexOf(revision);
		if (at < revisions.length - 1)
			throw undoImpossible(`key ${key} was written again at index ${revisions.at(-1)?.index}`);

		const before = revisions[at - 1];
		const record = store.kvGet(key).value;
		// Without an earlier revision, the key's previous state is known only if this write created the key.
		if (before === undefined && record?.createIndex !== index) {
			throw undoImpossible(`the history no longer has the value of ${key} before index ${index}`);
		}

		return { key, before };
	});
}

/**
 * Returns whether `written`, which comes from the KV history, includes every key that was written at `index`. The
 * history may omit keys, so this compares it with the timeline, which records writes separately.
 */
function hasAllKeys(store: StateStore, index: number, written: readonly KvRevision[]): boolean {
	const names = new Set(written.map(({ key }) => key));
	// The timeline has at most 20 key entries per write. A larger group of keys shares one entry, whose key is `prefix*`
	// and whose `changes` is the number of keys.
	const { changes } = store.timeline({ kinds: ["key"], before: { index: index + 1, order: 0 }, limit: 100 }).value;
	return changes.every(({ index: writtenAt, key = "", changes: count = 1, firstMs }) => {
		if (writtenAt !== index || names.has(key)) return true;
		// An entry with `firstMs` merges several writes, so its count cannot be compared with this one write.
		return key.endsWith("*") && (firstMs !== undefined || count <= written.length);
	});
}

function invalid(reason: string): DiscoError {
	return new DiscoError("KV_CHANGE_INVALID", `${reason}; nothing was written`);
}

function undoImpossible(reason: string): DiscoError {
	return new DiscoError("KV_UNDO_IMPOSSIBLE", `${reason}; nothing was written`);
}

function tooManyWrites(): DiscoError {
	return new DiscoError(
		"KV_CHANGE_TOO_LARGE",
		`the change needs more than ${writesMax} writes; change one prefix at a time. Nothing was written`,
	);
}
