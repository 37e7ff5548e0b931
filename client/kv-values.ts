import { DiscoError, errorMessage } from "../lib/errors.ts";
import type { ReadOptions, ReadResult } from "./http/read.ts";
import type { CallOptions } from "./http/request.ts";
import { type KvClient, kvText } from "./kv.ts";

/** The maximum number of attempts that `update` makes while other clients keep changing the key. */
const attemptsMax = 100;

/** The result of an update callback. Undefined leaves the key unchanged. */
type UpdatedValue = string | Uint8Array | undefined;

/** The KV client, with helpers for JSON values and for read-modify-write updates. */
export interface KvValuesClient extends KvClient {
	/** Returns the value of a key parsed as JSON, or undefined if the key does not exist. Error: `KV_VALUE_INVALID`. */
	getJson<T = unknown>(key: string, options?: ReadOptions): Promise<ReadResult<T | undefined>>;
	/**
	 * Changes a value without overwriting concurrent changes. Calls `change` with the current text (undefined if the key
	 * does not exist), writes the result, and retries both steps if another client wrote the key in between. Writes
	 * nothing if `change` returns undefined. Returns whether it wrote the key. Error: `KV_BUSY` after 100 attempts.
	 */
	update(
		key: string,
		change: (value: string | undefined) => UpdatedValue | Promise<UpdatedValue>,
		options?: CallOptions,
	): Promise<boolean>;
}

/** Adds `getJson` and `update` to a KV client. */
export function withValueHelpers(kv: KvClient): KvValuesClient {
	return {
		...kv,
		async getJson<T>(key: string, options?: ReadOptions) {
			const result = await kv.get(key, options);
			return { ...result, value: result.value && (parseJsonValue(key, kvText(result.value)) as T) };
		},
		async update(key, change, options = {}) {
			for (let attempt = 0; attempt < attemptsMax; attempt++) {
				const pair = (await kv.get(key, { ...options, consistency: "consistent" })).value;
				const next = await change(pair && kvText(pair));
				if (next === undefined) return false;

				// A `cas` of 0 means that the key must still not exist. An existing key keeps its flags.
				const cas = pair?.ModifyIndex ?? 0;
				const existingFlags = pair === undefined ? {} : { flags: pair.Flags };
				if (await kv.put(key, next, { ...options, cas, ...existingFlags })) return true;
			}

			throw new DiscoError(
				"KV_BUSY",
				`key ${key} was changed by other clients ${attemptsMax} times in a row; try again later`,
				{
					retryable: true,
				},
			);
		},
	};
}

function parseJsonValue(key: string, text: string): unknown {
	try {
		return JSON.parse(text);
	} catch (error) {
		throw new DiscoError("KV_VALUE_INVALID", `the value of key ${key} is not JSON: ${errorMessage(error)}`, {
			cause: error,
		});
	}
}
