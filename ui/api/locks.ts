import type { SessionLocks } from "../../lib/api/index.ts";
import { parseWithFlags } from "./keys.ts";
import type { Page } from "./live.ts";
import { fetchJson, StatusError, sendWrite } from "./request.ts";

/** Reads the sessions with their locks. The result is polled, because renewing a session does not count as a change. */
export async function readLocks(signal: AbortSignal): Promise<Page<readonly SessionLocks[]>> {
	const { value, isPartial } = await fetchJson<readonly SessionLocks[]>("v1/disco/locks", signal);
	return { value, isPartial };
}

interface KeyRecord {
	readonly Key: string;
	readonly Value: string | null;
	readonly Flags: string;
	readonly ModifyIndex: number;
	readonly Session?: string;
}

/** Maximum number of attempts to change a lock. An attempt fails if someone else writes the key at the same time. */
const attemptsMax = 5;

/** Releases a lock on behalf of its session. The key keeps its value. */
export async function releaseLock(key: string, session: string): Promise<void> {
	await changeLock("unlock", key, session);
}

/** Gives a lock back to its session. Fails if the session has ended or another session holds the lock. */
export async function restoreLock(key: string, session: string): Promise<void> {
	await changeLock("lock", key, session);
}

/**
 * Locks or unlocks a key on behalf of a session. Both operations also write a value, so this reads the current value
 * and writes it back. The write is a transaction that checks the key's index, so that it cannot overwrite a concurrent
 * change.
 */
async function changeLock(verb: "lock" | "unlock", key: string, session: string): Promise<void> {
	for (let attempt = 1; ; attempt++) {
		const readRequest = JSON.stringify([{ KV: { Verb: "get", Key: key } }]);
		const { Results: results } = parseWithFlags(await sendWrite("PUT", "v1/txn", readRequest)) as {
			readonly Results: readonly { readonly KV: KeyRecord }[];
		};

		const record = results[0]?.KV;
		if (record === undefined) throw new Error(`${key} no longer exists.`);
		const holder = record.Session ?? "";
		if (holder !== "" && holder !== session) throw new Error(`Another session now holds ${key}.`);
		if (verb === "unlock" && holder === "") return;

		const { Value, Flags, ModifyIndex } = record;
		const operations = [
			{ KV: { Verb: "check-index", Key: key, Index: ModifyIndex } },
			{ KV: { Verb: verb, Key: key, Value: Value ?? "", Flags, Session: session } },
		];
		// The flags that mark a key as a lock are too large for a number, so they pass through as text.
		const body = JSON.stringify(operations).replace(/"Flags":"(\d+)"/, '"Flags":$1');

		try {
			await sendWrite("PUT", "v1/txn", body);
			return;
		} catch (error) {
			const isConflict = error instanceof StatusError && error.status === 409;
			if (!isConflict || attempt === attemptsMax) throw error;
		}
	}
}
