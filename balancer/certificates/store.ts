import { kvText, type TxnKvOperation, watch } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type JsonObject, parseObject } from "../../lib/json/json-object.ts";
import type { KvPair } from "../../protocol/api/index.ts";
import { storeKeys } from "./store-keys.ts";
import type { CertificateDependencies } from "./types.ts";

/** New values by key. Objects are stored as JSON, and undefined deletes a key. */
export type RecordChanges = Readonly<Record<string, object | string | undefined>>;

/** The JSON records in the KV store through which balancers share their certificate state. */
export interface SharedRecords {
	/** Returns a record as it was last seen. A value that is not a JSON object is treated as an empty object. */
	get(key: string): JsonObject | undefined;
	keys(): Iterable<string>;
	/**
	 * Rereads these keys, calls `change`, and writes its result atomically; if it returns undefined, nothing is written.
	 * If another balancer changes one of the keys in between, the whole update is retried. Returns whether anything was
	 * written.
	 */
	update(keys: readonly string[], change: () => RecordChanges | undefined): Promise<boolean>;
}

interface Entry {
	readonly index: number;
	readonly value: JsonObject;
}

const attemptsMax = 5;

/** Watches and updates the shared records in the KV store. */
export class Store implements SharedRecords {
	readonly #deps: Omit<CertificateDependencies, "log" | "activity">;
	readonly #signal: AbortSignal;
	#entries = new Map<string, Entry>();
	/**
	 * The keys that `update` has read or written since the current blocking query began. The query's response may be
	 * older than our entries for them, and must not overwrite those.
	 */
	readonly #touched = new Set<string>();
	/** The last update. Updates run one at a time, in order. */
	#queue: Promise<unknown> = Promise.resolve();
	#isLoaded = false;
	#problem: string | undefined;

	constructor(deps: Omit<CertificateDependencies, "log" | "activity">, signal: AbortSignal) {
		this.#deps = deps;
		this.#signal = signal;
	}

	/**
	 * Whether the records have been loaded from the agent. Until then, `get` returns undefined even for records that
	 * exist.
	 */
	get isLoaded(): boolean {
		return this.#isLoaded;
	}

	/** Why the records cannot be read from the agent at the moment. */
	get problem(): string | undefined {
		return this.#problem;
	}

	get(key: string): JsonObject | undefined {
		return this.#entries.get(key)?.value;
	}

	keys(): Iterable<string> {
		return this.#entries.keys();
	}

	/** Keeps the records up to date with blocking queries. Resolves after the signal has been aborted. */
	async follow(signal: AbortSignal): Promise<void> {
		const { client, clock, random, onChange } = this.#deps;

		const read = async (query: Parameters<typeof client.kv.list>[1]) => {
			this.#touched.clear();
			const response = await client.kv.list(storeKeys.watched, query);

			// Entries are cached by their index. Clear them after an outage, because the agent may have lost its data, in
			// which case it reuses the same indexes for different values.
			if (this.#problem !== undefined) this.#entries.clear();
			this.#problem = undefined;

			const hasChanged = this.#replaceEntries(response.value, response.index);
			if (hasChanged || !this.#isLoaded) {
				this.#isLoaded = true;
				onChange();
			}
			return response;
		};

		const onError = ({ error }: { readonly error: Error }) => {
			this.#problem = `cannot read the shared certificates: ${error.message}`;
			onChange();
			return "retry" as const;
		};

		for await (const _ of watch(read, { clock, random, signal, backoff: { maxMs: 5_000 }, onError }));
	}

	/** Fetches the value of a key from the agent, for keys outside the watched prefix. */
	async fetchText(key: string): Promise<string | undefined> {
		const { value } = await this.#deps.client.kv.get(key, { signal: this.#signal });
		return value && kvText(value);
	}

	/** Lists the keys under a prefix, with a consistent read from the leader. */
	async list(prefix: string): Promise<readonly string[]> {
		const { value } = await this.#deps.client.kv.keys(prefix, { signal: this.#signal, consistency: "consistent" });
		return value;
	}

	update(keys: readonly string[], change: () => RecordChanges | undefined): Promise<boolean> {
		const run = () => this.#update(keys, change).finally(this.#deps.onChange);
		const result = this.#queue.then(run, run);
		this.#queue = result;
		return result;
	}

	async #update(keys: readonly string[], change: () => RecordChanges | undefined): Promise<boolean> {
		const { client } = this.#deps;
		const signal = this.#signal;

		for (let attempt = 1; ; attempt++) {
			for (const key of keys) {
				const { value } = await client.kv.get(key, { signal, consistency: "consistent" });
				this.#set(key, value && this.#toEntry(value));
			}

			const changes = change();
			if (changes === undefined) return false;

			const operations = Object.entries(changes).map(([key, value]) => this.#toOperation(key, value));
			const result = await client.txn.kv(operations, { signal });
			if (result.committed) {
				for (const { key, value } of operations.filter((each) => keys.includes(each.key))) {
					const index = result.pairs.find((pair) => pair.Key === key)?.ModifyIndex ?? 0;
					this.#set(key, typeof value === "string" ? { index, value: parseObject(value) } : undefined);
				}
				return true;
			}

			if (attempt === attemptsMax) {
				throw new DiscoError("CERTIFICATE_STORE", `cannot write ${keys.join(", ")}: ${result.errors[0]?.What}`);
			}
		}
	}

	/**
	 * Builds the transaction operation for one change. Only watched keys use check-and-set, because only their indexes
	 * are known.
	 */
	#toOperation(key: string, content: RecordChanges[string]): TxnKvOperation {
		const index = this.#entries.get(key)?.index ?? 0;
		const isWatched = key.startsWith(storeKeys.watched);

		if (content === undefined) return isWatched ? { verb: "delete-cas", key, index } : { verb: "delete", key };
		const value = typeof content === "string" ? content : JSON.stringify(content);
		return isWatched ? { verb: "cas", key, value, index } : { verb: "set", key, value };
	}

	#set(key: string, entry: Entry | undefined): void {
		this.#touched.add(key);
		if (entry === undefined) this.#entries.delete(key);
		else this.#entries.set(key, entry);
	}

	/** Parses a KV pair. An unchanged pair keeps its entry, so that callers can detect changes by identity. */
	#toEntry(pair: KvPair): Entry {
		const known = this.#entries.get(pair.Key);
		return known?.index === pair.ModifyIndex ? known : { index: pair.ModifyIndex, value: parseObject(kvText(pair)) };
	}

	/** Replaces the entries with the result of a blocking query. Returns whether anything has changed. */
	#replaceEntries(pairs: readonly KvPair[], index: number): boolean {
		const previous = this.#entries;
		const entries = new Map(pairs.map((pair) => [pair.Key, this.#toEntry(pair)]));

		for (const key of this.#touched) {
			const entry = previous.get(key);
			if (entry !== undefined && entry.index > index) entries.set(key, entry);
		}

		this.#entries = entries;
		return entries.size !== previous.size || [...entries].some(([key, entry]) => previous.get(key) !== entry);
	}
}
