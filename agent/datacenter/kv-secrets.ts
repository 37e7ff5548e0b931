import { andThen, inSlices, type MaybePromise } from "../../lib/async/in-slices.ts";
import { pauseCounter, type Steps } from "../../lib/async/steps.ts";
import { concatBytes, sameBytes } from "../../lib/collections/bytes.ts";
import { openAesGcm, sealAesGcm } from "../../lib/crypto/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type KvReadOptions, requireDataFormat, type ServerPool, type ValueKeys } from "../endpoints/index.ts";
import { type Command, secretsFormat } from "../fsm/index.ts";
import type { KvContent, KvRecord, KvRevision, StateStore, TxnOperation } from "../state/index.ts";

const nonceBytes = 12;
const noBytes = new Uint8Array();
const additionalData = new TextEncoder().encode("disco secret value");
const verbsThatStore: ReadonlySet<string> = new Set(["set", "cas", "lock", "unlock"]);

interface Dependencies {
	readonly store: StateStore;
	readonly keys: ValueKeys;
	readonly pool: ServerPool | undefined;
	readonly random: Random;
	readonly clock: Clock;
}

interface OpenedList {
	/** The secrets that cannot be decrypted are masked here. */
	readonly records: readonly KvRecord[];
	readonly unreadable: readonly string[];
}

/**
 * Encrypts (seals) secret values before they enter the log, and decrypts (opens) them for readers. No other code does
 * either, so the log, the state, the history and the snapshots have only encrypted values.
 */
export class KvSecrets {
	readonly #deps: Dependencies;
	/** Stored records and lists never change, so each is opened once, and its readers can share what they derive. */
	readonly #records = new WeakMap<KvRecord, KvRecord>();
	readonly #lists = new WeakMap<readonly KvRecord[], MaybePromise<OpenedList>>();

	constructor(deps: Dependencies) {
		this.#deps = deps;
	}

	/**
	 * Returns a command as it may enter the log: with an encrypted value for each key that is a secret or becomes one.
	 * Fails with `KV_SECRET_REFUSED` or `SERVERS_OUTDATED`.
	 */
	seal(command: Command): Command {
		if (command.kind === "kv") this.#refuseEmptyRollback(command.write);
		if (!this.#deps.store.kvHasSecrets("") && !changesMark(command)) return command;

		if (command.kind === "txn") return { ...command, operations: this.#sealOperations(command.operations) };
		if (command.kind !== "kv" || !("value" in command.write)) return command;

		const { write } = command;
		const { secret: _, ...unmarked } = write;
		const sealed = this.#sealContent(write, write.operation, this.#deps.store.kvIsSecret(write.key));
		return { ...command, write: { ...unmarked, ...sealed } };
	}

	/** A command that does not know about secrets takes a masked revision for an empty value, and would restore that. */
	#refuseEmptyRollback(write: (Command & { kind: "kv" })["write"]): void {
		if (write.operation !== "cas" || write.value.length > 0 || write.secret !== undefined) return;

		const revisions = this.#deps.store.kvHistory(write.key).value;
		if (revisions.findLast(({ value }) => value !== undefined)?.secret) throw emptyingError(write.key);
	}

	#sealOperations(operations: readonly TxnOperation[]): readonly TxnOperation[] {
		/** The marks that the operations so far have left. */
		const marks = new Map<string, boolean>();

		return operations.map((operation) => {
			if (operation.kind !== "kv") return operation;

			const { secret: _, ...unmarked } = operation;
			const isSecret = marks.get(operation.key) ?? this.#deps.store.kvIsSecret(operation.key);
			// Clients may send a key's value along with any verb.
			if (!verbsThatStore.has(operation.verb)) return isSecret ? { ...unmarked, value: noBytes } : unmarked;

			const sealed = this.#sealContent(operation, operation.verb, isSecret);
			marks.set(operation.key, sealed.secret === true);
			return { ...unmarked, ...sealed };
		});
	}

	#sealContent(
		{ key, value, secret }: KvContent,
		verb: string,
		isSecret: boolean,
	): Pick<KvContent, "value" | "secret"> {
		const { store, keys, pool, random } = this.#deps;
		if (!(secret ?? isSecret)) return isSecret ? { value, secret: false } : { value };

		// Writing the same value again must not wake its readers, so it keeps its ciphertext.
		const stored = store.storedKey(key);
		const current = stored?.secret ? this.tryOpen(stored) : undefined;
		if (stored && current && sameBytes(current.value, value)) return { value: stored.value, secret: true };

		// A program that does not know about secrets takes a masked value for an empty one, and may write it back.
		if (secret === undefined && value.length === 0) {
			// A lock is usually acquired and released without a value.
			if (stored?.secret && (verb === "lock" || verb === "unlock")) return { value: stored.value, secret: true };
			throw emptyingError(key);
		}

		const options = { key: keys.forSealing(), nonce: random.bytes(nonceBytes), additionalData };
		if (!isSecret) requireDataFormat(pool, secretsFormat, "a secret key");
		return { value: concatBytes([options.nonce, sealAesGcm(value, options)]), secret: true };
	}

	/** Returns a stored record with its plain value, or undefined if it cannot be decrypted. */
	tryOpen(record: KvRecord): KvRecord | undefined {
		if (!record.secret) return record;
		const cached = this.#records.get(record);
		if (cached !== undefined) return cached;

		const value = openSecretValue(record.value, this.#deps.keys.forOpening());
		if (value === undefined) return undefined;

		const opened = Object.freeze({ ...record, value });
		this.#records.set(record, opened);
		return opened;
	}

	/** Returns a stored record with its plain value. Fails with `KV_SECRET_UNREADABLE`. */
	open(record: KvRecord): KvRecord {
		const opened = this.tryOpen(record);
		if (opened === undefined) throw unreadableError(record.key);
		return opened;
	}

	/** Returns the plain value of a revision, or undefined for a deletion. Fails with `KV_SECRET_UNREADABLE`. */
	openRevision({ key, value, secret }: KvRevision): Uint8Array | undefined {
		if (value === undefined || !secret) return value;

		const opened = openSecretValue(value, this.#deps.keys.forOpening());
		if (opened === undefined) throw unreadableError(key);
		return opened;
	}

	/**
	 * Returns stored records with their plain values. Fails with `KV_SECRET_UNREADABLE` if one that the caller may read
	 * cannot be decrypted, because a list without it would look complete.
	 */
	openList(stored: readonly KvRecord[], { mayRead }: KvReadOptions): MaybePromise<readonly KvRecord[]> {
		const opening = this.#lists.get(stored) ?? inSlices(this.#openAll(stored), this.#deps.clock);
		this.#lists.set(stored, opening);

		return andThen(opening, ({ records, unreadable }) => {
			// The server may still get the missing key, for example while it replays its log.
			if (unreadable.length > 0) this.#lists.delete(stored);

			const failed = unreadable.find((key) => mayRead?.(key) ?? true);
			if (failed !== undefined) throw unreadableError(failed);
			return records;
		});
	}

	/** Returns the keys of the stored records that cannot be decrypted. */
	findUnreadable(stored: readonly KvRecord[]): MaybePromise<readonly string[]> {
		return andThen(inSlices(this.#openAll(stored), this.#deps.clock), ({ unreadable }) => unreadable);
	}

	*#openAll(stored: readonly KvRecord[]): Steps<OpenedList> {
		const records: KvRecord[] = [];
		const unreadable: string[] = [];
		const isPauseDue = pauseCounter();

		for (const record of stored) {
			const opened = this.tryOpen(record);
			if (opened === undefined) unreadable.push(record.key);
			records.push(opened ?? maskSecret(record));
			if (record.secret || isPauseDue()) yield;
		}
		return { records: Object.freeze(records), unreadable };
	}
}

/** Decrypts a stored value. Returns undefined if none of the keys has encrypted it. */
export function openSecretValue(sealed: Uint8Array, keys: readonly Uint8Array[]): Uint8Array | undefined {
	const nonce = sealed.subarray(0, nonceBytes);
	for (const key of keys) {
		const value = openAesGcm(sealed.subarray(nonceBytes), { key, nonce, additionalData });
		if (value !== undefined) return value;
	}
	return undefined;
}

/** Returns a record or a revision with an empty value if it is a secret. */
export function maskSecret<Item extends KvRecord | KvRevision>(item: Item): Item {
	return item.secret ? { ...item, value: noBytes } : item;
}

/** Returns whether a command asks to set or to remove the mark of a secret. */
export function changesMark(command: Command): boolean {
	if (command.kind === "kv") return "value" in command.write && command.write.secret !== undefined;
	return command.kind === "txn" && command.operations.some((each) => each.kind === "kv" && each.secret !== undefined);
}

function emptyingError(key: string): DiscoError {
	return new DiscoError(
		"KV_SECRET_REFUSED",
		`key ${key} is a secret, which an ordinary write cannot empty; to change it, use disco kv put -secret`,
	);
}

export function unreadableError(key: string): DiscoError {
	return new DiscoError(
		"KV_SECRET_UNREADABLE",
		`the secret ${key} cannot be decrypted, because it was restored without the identity.json of its cluster, or with an outdated one; restore the backup into an empty data directory with -restore-identity, or write the key again`,
	);
}
