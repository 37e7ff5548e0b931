import { type Client, HttpStatusError, kvText } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { hostAndPort } from "../mapping/addresses.ts";
import type { WantedService } from "../mapping/registration.ts";
import type { RegistryEntry } from "../reconcile/types.ts";
import type { Backend } from "./backend.ts";
import { withOneRetry } from "./retry-once.ts";

/**
 * Creates a backend that stores each service as a key `PREFIX/NAME/ID` with the value `address:port`. It supports no
 * checks, tags or expiry.
 */
export function createConsulKvBackend(client: Client, path: string): Backend {
	const prefix = path.replace(/^\/+|\/+$/g, "");
	const keyPrefix = prefix === "" ? "" : `${prefix}/`;
	const write = createKeyWriter(client);

	return {
		name: `the KV store of the agent at ${client.address}`,
		ping: async () => {
			await client.status.leader();
		},
		register: (service) =>
			withOneRetry(async () => {
				const { key } = toEntry(keyPrefix, service);
				const written = await write({ verb: "set", key, value: hostAndPort(service) });
				if (!written) throw new DiscoError("KV_REFUSED", `the agent at ${client.address} refused to write ${key}`);
			}),
		deregister: (entry) =>
			withOneRetry(async () => {
				await write({ verb: "delete", key: entry.key });
			}),
		list: async () => {
			const pairs = (await client.kv.list(keyPrefix)).value;
			return pairs.flatMap((pair) => parseEntry(keyPrefix, pair.Key, kvText(pair)));
		},
		toRegistryEntry: (service) => toEntry(keyPrefix, service),
		close: () => client.close(),
	};
}

function toEntry(keyPrefix: string, service: WantedService): RegistryEntry {
	const { id, name } = service;
	return { key: `${keyPrefix}${name}/${id}`, id, name, fingerprint: hostAndPort(service) };
}

/**
 * Returns a function that writes and deletes keys, whatever characters they contain.
 *
 * Consul 1.21.5 rejects `/v1/kv` requests for keys that contain a colon, and all of our IDs contain one. Transactions
 * accept such keys, so the function switches to them after the first rejection. The same keys therefore work with every
 * Consul version.
 */
function createKeyWriter(client: Client): (operation: KeyOperation) => Promise<boolean> {
	let useTransactions = false;

	return async (operation) => {
		const { key } = operation;
		if (!useTransactions) {
			try {
				return operation.verb === "set" ? await client.kv.put(key, operation.value) : await client.kv.delete(key);
			} catch (error) {
				if (!(error instanceof HttpStatusError) || !/invalid key/i.test(error.body)) throw error;
				useTransactions = true;
			}
		}

		const result = await client.txn.kv([operation]);
		return result.committed;
	};
}

type KeyOperation =
	| { readonly verb: "set"; readonly key: string; readonly value: string }
	| { readonly verb: "delete"; readonly key: string };

/**
 * Parses a key of the form `PREFIX/NAME/ID` into an entry. A name can contain slashes, but an ID cannot. Returns an
 * empty list for a key of any other form, because it belongs to another program.
 */
function parseEntry(keyPrefix: string, key: string, value: string): RegistryEntry[] {
	const match = /^(.+)\/([^/]+)$/s.exec(key.slice(keyPrefix.length));
	if (match?.[1] === undefined || match[2] === undefined) return [];
	return [{ key, id: match[2], name: match[1], fingerprint: value }];
}
