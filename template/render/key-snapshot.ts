import { type Client, kvBytes } from "../../client/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Dependency } from "../dependencies/index.ts";
import { bytesToText } from "../gotmpl/index.ts";

/** Maximum number of operations in one transaction (Consul's limit). */
const operationsMax = 64;

/**
 * Reads several keys in one transaction, so that their values are consistent, and returns them by dependency ID.
 * Without this, a template group could be rendered with only half of a change, because the watches of two keys deliver
 * their values one after the other.
 *
 * `valueFor` returns the value that a watch has delivered, or null if the key does not exist. If a key has been created
 * or deleted since, the result is undefined, and the key's watch will report the change.
 *
 * With more than 64 keys, or if the request fails, the result is an empty map. The caller then has nothing to compare
 * and writes its files anyway, because inconsistent files are better than no files.
 */
export async function keySnapshot(
	client: Client,
	log: Logger,
	used: readonly Dependency[],
	valueFor: (id: string) => unknown,
): Promise<ReadonlyMap<string, unknown> | undefined> {
	const keys = used.filter(({ key }) => key !== undefined);
	if (keys.length < 2) return new Map();
	if (keys.length > operationsMax) {
		log.debug(`cannot read ${keys.length} keys in one transaction; the limit is ${operationsMax}`);
		return new Map();
	}

	const present = keys.filter(({ id }) => valueFor(id) !== null);
	const operations = keys.map(({ id, key = "" }) => ({
		verb: valueFor(id) === null ? ("check-not-exists" as const) : ("get" as const),
		key,
	}));

	try {
		const result = await client.txn.kv(operations);
		if (!result.committed) return undefined;

		const byKey = new Map(result.pairs.map((pair) => [pair.Key, bytesToText(kvBytes(pair))]));
		return new Map(present.map(({ id, key = "" }) => [id, byKey.get(key)]));
	} catch (error) {
		log.warn(
			`cannot read ${keys.length} keys in one transaction, so their values may be inconsistent: ${errorMessage(error)}`,
		);
		return new Map();
	}
}
