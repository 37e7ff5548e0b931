import { type Client, kvBytes } from "../../client/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Dependency } from "../dependencies/index.ts";
import { textOfBytes } from "../gotmpl/index.ts";

/** Maximum number of operations in one transaction (Consul's limit). */
const operationsMax = 64;

/**
 * Reads several keys in one transaction, so that their values are consistent, and returns them by dependency ID.
 * Without this, a group could be rendered with only half of a change, because the watches of two keys deliver their
 * values one after the other.
 *
 * Returns undefined if a key was created or deleted in the meantime, which its watch will report. With more than 64
 * keys, or if the request fails, returns an empty map. Nothing is compared in that case, because inconsistent files are
 * better than no files.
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

		const byKey = new Map(result.pairs.map((pair) => [pair.Key, textOfBytes(kvBytes(pair))]));
		return new Map(present.map(({ id, key = "" }) => [id, byKey.get(key)]));
	} catch (error) {
		log.warn(
			`cannot read ${keys.length} keys in one transaction, so their values may be inconsistent: ${errorMessage(error)}`,
		);
		return new Map();
	}
}
