import { DiscoError } from "../../../lib/errors.ts";
import { compositeKey, foldCase } from "../byte-order.ts";
import type { Journal } from "../journal.ts";
import { ListedTable } from "../listed-table.ts";
import { OrderedMap } from "../ordered-map.ts";
import type { QueryResult } from "../records.ts";
import type { WatchSet } from "../watch-set.ts";
import type { Watches } from "../watches.ts";
import type { AclTokenContent, AclTokenRecord } from "./records.ts";

/** Returns the hash under which a token is indexed, so that lookups never compare secrets. */
export type HashSecret = (secret: string) => string;

/** Stores tokens by accessor ID. */
export class AclTokenTable {
	readonly #table: ListedTable<AclTokenRecord>;
	readonly #hash: HashSecret;

	// Secondary indexes, derived from the records.
	/** Maps the hash of a secret to the token's key in the table. */
	readonly #keysBySecretHash: OrderedMap<string>;
	/** The tokens' keys in the table, sorted by expiry time, then accessor ID. */
	readonly #keysByExpiry: OrderedMap<string>;

	constructor(watches: Watches, journal: Journal, hash: HashSecret) {
		this.#table = new ListedTable("aclTokens", watches, journal);
		this.#hash = hash;
		this.#keysBySecretHash = new OrderedMap(journal);
		this.#keysByExpiry = new OrderedMap(journal);
	}

	get sizeBytes(): number {
		return this.#table.sizeBytes;
	}

	/** Log index of the last change; 0 before the first. */
	get index(): number {
		return this.#table.index;
	}

	get(accessorId: string, watchSet?: WatchSet): QueryResult<AclTokenRecord | undefined> {
		return this.#table.toResult(this.#table.get(accessorKey(accessorId)), watchSet);
	}

	/** Returns the token with the given secret, even if it has expired. */
	withSecret(secretId: string, watchSet?: WatchSet): QueryResult<AclTokenRecord | undefined> {
		const key = this.#keysBySecretHash.get(this.#hash(secretId));
		return this.#table.toResult(key === undefined ? undefined : this.#table.get(key), watchSet);
	}

	/** Returns the tokens, ordered by accessor ID. */
	list(watchSet?: WatchSet): QueryResult<readonly AclTokenRecord[]> {
		return this.#table.list(watchSet);
	}

	/** Returns at most `countMax` expired tokens, oldest first. */
	expired(nowMs: number, countMax: number): readonly AclTokenRecord[] {
		const found: AclTokenRecord[] = [];
		// The index is sorted by expiry time, so stop (return false) at the first token that is still valid.
		this.#keysByExpiry.forEachPrefixed("", (key) => {
			const token = this.#table.get(key);
			if (token?.expiresMs === undefined || token.expiresMs > nowMs || found.length === countMax) return false;
			found.push(token);
			return undefined;
		});
		return found;
	}

	/**
	 * Creates a token, or replaces the one whose `modifyIndex` is `expectedIndex` (0: no token exists). Returns false and
	 * changes nothing if the token was changed or deleted in the meantime, so that a late update cannot bring back a
	 * deleted token.
	 *
	 * Fails with `ACL_SECRET_TAKEN` if another token has the secret, or with `ACL_SECRET_FIXED` if the secret of an
	 * existing token would change.
	 */
	set(index: number, content: AclTokenContent, expectedIndex: number): boolean {
		const previous = this.#table.get(accessorKey(content.accessorId));
		if ((previous?.modifyIndex ?? 0) !== expectedIndex) return false;

		const holder = this.#keysBySecretHash.get(this.#hash(content.secretId));
		if (previous === undefined && holder !== undefined) {
			throw new DiscoError("ACL_SECRET_TAKEN", "SecretID is used by another token; choose another one");
		}
		if (previous !== undefined && previous.secretId !== content.secretId) {
			throw new DiscoError("ACL_SECRET_FIXED", "The SecretID of a token cannot change; create another token");
		}

		if (previous !== undefined) this.#unindex(previous);
		this.load({ ...content, createIndex: previous?.createIndex ?? index, modifyIndex: index });
		this.#table.changed(index);
		return true;
	}

	/** Does nothing if no token has this accessor ID. */
	delete(index: number, accessorId: string): void {
		if (this.#table.get(accessorKey(accessorId)) === undefined) return;
		this.unload(accessorId);
		this.#table.changed(index);
	}

	snapshot(): { readonly index: number; readonly records: IterableIterator<AclTokenRecord> } {
		return this.#table.snapshot();
	}

	/** Loads a snapshot record into a new table. */
	load(record: AclTokenRecord): void {
		const key = accessorKey(record.accessorId);
		this.#table.put(key, record);
		this.#keysBySecretHash.set(this.#hash(record.secretId), key);
		if (record.expiresMs !== undefined) this.#keysByExpiry.set(expiryKey(record.expiresMs, record.accessorId), key);
	}

	/** Removes a token, if it exists, without advancing the index or waking waiters. */
	unload(accessorId: string): void {
		const token = this.#table.get(accessorKey(accessorId));
		if (token === undefined) return;
		this.#table.delete(accessorKey(accessorId));
		this.#unindex(token);
	}

	/** Sets the table's index at the end of a restore. */
	loadIndex(index: number): void {
		this.#table.loadIndex(index);
	}

	#unindex(token: AclTokenRecord): void {
		this.#keysBySecretHash.delete(this.#hash(token.secretId));
		if (token.expiresMs !== undefined) this.#keysByExpiry.delete(expiryKey(token.expiresMs, token.accessorId));
	}
}

function accessorKey(accessorId: string): string {
	return compositeKey(foldCase(accessorId));
}

/** Returns a key that sorts by expiry time. The number is padded, because keys are compared as strings. */
function expiryKey(expiresMs: number, accessorId: string): string {
	return compositeKey(String(expiresMs).padStart(16, "0"), foldCase(accessorId));
}
