import { isDeepStrictEqual } from "node:util";
import { kvBytes, type TxnKvOperation, type WatchQuery } from "../../client/index.ts";
import { pause } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { decodeText } from "../../lib/text/index.ts";
import type { KvPair } from "../../protocol/api/index.ts";
import { parseDomainRecords } from "../../protocol/routes/domains.ts";
import { parseReservation, routeKeys } from "../../protocol/routes/keys.ts";
import { parseUsers, type UserList } from "../options/auth-users.ts";
import { defaultSet } from "../options/sets.ts";
import type { Owner, RouteRecords } from "../routes/types.ts";
import { type FollowContext, followQuery } from "./following.ts";
import { ownerKey, parseOwner, placeOfKey } from "./owner-records.ts";
import { isPermanentRejection } from "./service-list.ts";

/** The pause after a record could not be written. */
const retryMs = 5_000;
/** The pause after another balancer has written a record first, which gives that record time to arrive here. */
const conflictMs = 200;
/**
 * Writes are delayed by this much per owner record, up to `delayMsMax`. Each write makes all balancers reread all
 * records, so the more there are, the more it pays to batch writes and to serve the new route first.
 */
const delayMsPerOwner = 0.1;
const delayMsMax = 500;
/** The maximum number of operations in a transaction. */
const writesMax = 64;
/**
 * Stands in for the default option set if ACLs may be hiding it. It disables all routes, because the real set may
 * protect them.
 */
const hiddenSet = `problem=the balancer's token needs key:read for all keys in ${routeKeys.options}`;

/**
 * Follows the KV keys that affect routes: user lists, option sets, reservations, domains and owners. It also writes
 * the owner records, which say which service owns each place (an address without its scheme).
 */
export class StoredRecords {
	readonly #context: FollowContext;
	#users: RouteRecords["users"] | undefined;
	#sets: RouteRecords["sets"] | undefined;
	#reserved: RouteRecords["reserved"] | undefined;
	#domains: RouteRecords["domains"];
	#owners: RouteRecords["owners"] | undefined;
	/** The `ModifyIndex` of each owner's key. */
	#indexes: ReadonlyMap<string, number> = new Map();
	/**
	 * For each place with a write whose result has not been read back yet, the index that its check-and-set used. This
	 * prevents the write from being sent twice.
	 */
	readonly #sent = new Map<string, number>();
	/** The owners according to the last route table. */
	#desiredOwners: RouteRecords["owners"] = new Map();
	/**
	 * The owners that were stored when that table was built. A record that has changed since then, for example through
	 * `disco routes move`, is not overwritten.
	 */
	#ownersSeenByTable: RouteRecords["owners"] | undefined;
	/** The stored records whose routes have expired in the last table. They are waiting to be deleted or marked. */
	readonly #pendingExpiry = new Set<Owner>();
	#writing: Promise<void> | undefined;
	/** Resolves when the current series of transactions has finished. */
	#sending: Promise<unknown> | undefined;

	constructor(context: FollowContext) {
		this.#context = context;
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		await Promise.all([
			this.#follow(routeKeys.users, (pairs) => {
				this.#users = new Map(pairs.map(([name, pair]) => [name, readUsers(pair)]));
			}),
			this.#follow(routeKeys.options, (pairs, isFiltered) => {
				const sets = new Map(pairs.map(([name, pair]) => [name, readText(pair) ?? "problem=the value is not text"]));
				if (isFiltered && !sets.has(defaultSet)) sets.set(defaultSet, hiddenSet);
				this.#sets = sets;
			}),
			this.#follow(routeKeys.reserved, (pairs) => {
				this.#reserved = new Map(pairs.map(([host, pair]) => [host.toLowerCase(), readServices(pair)]));
			}),
			this.#follow(routeKeys.domains, (pairs, isFiltered) => {
				// A hidden key may be the one that keeps a domain from another service.
				this.#domains = isFiltered ? [] : parseDomainRecords(pairs.map(([, pair]) => toDomainKey(pair)));
			}),
			this.#follow(routeKeys.owners, (pairs) => this.#readOwners(pairs)),
		]);
		await this.#writing;
	}

	/** Undefined until all records have been read, because an unread reservation must not be treated as absent. */
	get records(): RouteRecords | undefined {
		const [users, sets, reserved, owners] = [this.#users, this.#sets, this.#reserved, this.#remainingOwners()];
		const domains = this.#domains;
		return users && sets && reserved && owners && domains && { users, sets, reserved, owners, domains };
	}

	/** Returns the records of expired routes as they will be stored, so that they do not bring their routes back. */
	#remainingOwners(): RouteRecords["owners"] | undefined {
		if (this.#pendingExpiry.size === 0) return this.#owners;

		const remaining = new Map<string, Owner>();
		for (const [place, stored] of this.#owners ?? []) {
			const owner = this.#pendingExpiry.has(stored) ? this.#desiredOwners.get(place) : stored;
			if (owner !== undefined) remaining.set(place, owner);
		}
		return remaining;
	}

	/** Follows the keys below `prefix`, and calls `apply` with their names and values whenever they have changed. */
	async #follow(
		prefix: string,
		apply: (pairs: readonly (readonly [string, KvPair])[], isFiltered: boolean) => void,
	): Promise<void> {
		const { client, onChange } = this.#context;
		let lastFingerprint: string | undefined;

		const read = async (query: WatchQuery) => {
			const response = await client.kv.list(prefix, query);
			// Fail if ACLs hide a reservation or an owner, because treating it as absent could give its address to the wrong
			// service. Hidden user lists and sets are safe, because the routes that need them are disabled.
			if (response.filteredByAcls && (prefix === routeKeys.reserved || prefix === routeKeys.owners))
				throw new DiscoError("READ_DENIED", `the balancer's token needs key:read for all keys in ${prefix}`);
			return { ...response, value: response };
		};

		for await (const { value, filteredByAcls = false } of followQuery(this.#context, prefix, read)) {
			// Compare the keys themselves, because the index of an empty prefix changes whenever any other key does.
			const fingerprint = filteredByAcls + value.map(({ ModifyIndex, Key }) => `${ModifyIndex}${Key}`).join();
			if (fingerprint === lastFingerprint) continue;
			lastFingerprint = fingerprint;

			apply(
				value.map((pair) => [pair.Key.slice(prefix.length), pair]),
				filteredByAcls,
			);

			const isOwners = prefix === routeKeys.owners;
			const onlyConfirmsTable = isOwners && this.#matchesLastTable();
			if (!onlyConfirmsTable) onChange();

			// Let this balancer's writes finish before the next read, so that the owners are not reread after each
			// transaction.
			if (isOwners) await this.#sending;
		}
	}

	/** Returns whether the stored owners merely confirm the last table, so that no new table is needed. */
	#matchesLastTable(): boolean {
		if (this.#desiredOwners.size === 0 || this.#desiredOwners.size !== this.#owners?.size) return false;
		for (const [place, owner] of this.#owners) if (!isSameOwner(this.#desiredOwners.get(place), owner)) return false;
		return true;
	}

	#readOwners(pairs: readonly (readonly [string, KvPair])[]): void {
		const owners = new Map<string, Owner>();
		const indexes = new Map<string, number>();
		for (const [, pair] of pairs) {
			const place = placeOfKey(pair.Key);
			// An unchanged record stays the same object, because records are compared by identity.
			const previous = this.#indexes.get(place) === pair.ModifyIndex ? this.#owners?.get(place) : undefined;
			const owner = previous ?? parseOwner(pair);
			indexes.set(place, pair.ModifyIndex);
			if (owner !== undefined) owners.set(place, owner);
		}

		this.#owners = owners;
		this.#indexes = indexes;

		// A write is no longer pending once its key has a new index.
		for (const [place, index] of this.#sent) if ((indexes.get(place) ?? 0) !== index) this.#sent.delete(place);
	}

	/**
	 * Makes the stored owner records match `owners`, in the background. It uses check-and-set, so if another balancer
	 * writes a record first, that record wins and arrives like any other change.
	 */
	recordOwners(owners: RouteRecords["owners"]): void {
		this.#desiredOwners = owners;
		this.#ownersSeenByTable = this.#owners;

		this.#pendingExpiry.clear();
		this.#owners?.forEach((owner, place) => {
			const desired = owners.get(place);
			if (desired === undefined || (desired.HasExpired && !owner.HasExpired)) this.#pendingExpiry.add(owner);
		});

		this.#writing ??= this.#writeUntilInSync().finally(() => {
			this.#writing = undefined;
		});
	}

	async #writeUntilInSync(): Promise<void> {
		const { clock, signal } = this.#context;
		do {
			await pause(Math.min(this.#desiredOwners.size * delayMsPerOwner, delayMsMax), clock, signal);
			const sending = this.#sendAll();
			this.#sending = sending;
			await pause(await sending, clock, signal);
		} while (!signal.aborted && this.#placesToWrite().length > 0);
	}

	/** Writes all differences, and returns how long to pause afterward. */
	async #sendAll(): Promise<number> {
		const { signal, onError } = this.#context;
		const subject = "the owners of routes";
		try {
			for (const waiting = this.#placesToWrite(); waiting.length > 0 && !signal.aborted; ) {
				const isWritten = await this.#send(waiting.splice(0, writesMax).filter((place) => this.#needsWrite(place)));
				onError(subject, undefined);
				if (!isWritten) return conflictMs;
			}
			return 0;
		} catch (error) {
			if (!signal.aborted) onError(subject, `cannot be recorded: ${errorMessage(error)}`);
			return retryMs;
		}
	}

	/** Writes the records of these places. Returns false if another balancer has changed one of them first. */
	async #send(places: readonly string[]): Promise<boolean> {
		const { client, signal } = this.#context;
		const writes = places.map((place) => ({ place, ...this.#buildOperation(place) }));
		const markSent = ({ place, index }: (typeof writes)[number]) => {
			if ((this.#indexes.get(place) ?? 0) === index) this.#sent.set(place, index);
		};

		const sendTransaction = () =>
			client.txn.kv(writes, { signal }).catch((error: unknown) => {
				if (!isPermanentRejection(error)) throw error;
				return undefined;
			});
		if (writes.length > 1 && (await sendTransaction())?.committed) {
			writes.forEach(markSent);
			return true;
		}

		// Fall back to single writes, which, unlike a transaction, distinguish a conflict from an error.
		for (const write of writes) {
			const { key, value, index: cas } = write;
			const isWritten = await (value === undefined
				? client.kv.delete(key, { cas, signal })
				: client.kv.put(key, value, { cas, signal }));
			markSent(write);
			if (!isWritten) return false;
		}
		return true;
	}

	#buildOperation(place: string): TxnKvOperation & { readonly index: number } {
		const owner = this.#desiredOwners.get(place);
		const target = { key: ownerKey(place), index: this.#indexes.get(place) ?? 0 };
		return owner === undefined
			? { verb: "delete-cas", ...target }
			: { verb: "cas", value: JSON.stringify(owner), ...target };
	}

	#placesToWrite(): string[] {
		const places = [...this.#desiredOwners.keys(), ...(this.#owners?.keys() ?? [])];
		return [...new Set(places.filter((place) => this.#needsWrite(place)))];
	}

	#needsWrite(place: string): boolean {
		const stored = this.#owners?.get(place);
		const hasTableSeenIt = this.#ownersSeenByTable?.get(place) === stored;
		return hasTableSeenIt && !isSameOwner(this.#desiredOwners.get(place), stored) && !this.#sent.has(place);
	}
}

function isSameOwner(one: Owner | undefined, other: Owner | undefined): boolean {
	const pin = (owner: Owner | undefined) => owner?.Primary && [owner.Primary, owner.Standbys, owner.IsPrimaryRemoved];
	const details = (owner: Owner | undefined) => [pin(owner), owner?.Rivals, owner?.OtherProjects, owner?.HasExpired];
	return one?.Service === other?.Service && isDeepStrictEqual(details(one), details(other));
}

function readUsers(pair: KvPair): UserList {
	const text = readText(pair);
	return text === undefined ? { problem: "the value is not text" } : parseUsers(text);
}

/**
 * Parses the services for which a host is reserved. If the value is not text, the list is empty, so no service may use
 * the host.
 */
function readServices(pair: KvPair): readonly string[] {
	return parseReservation(readText(pair) ?? "");
}

function toDomainKey(pair: KvPair) {
	return { key: pair.Key, text: readText(pair) ?? "", createIndex: pair.CreateIndex };
}

function readText(pair: KvPair): string | undefined {
	try {
		return decodeText(kvBytes(pair), pair.Key);
	} catch (error) {
		if (error instanceof DiscoError) return undefined;
		throw error;
	}
}
