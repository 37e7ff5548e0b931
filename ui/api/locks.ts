import type { SessionLocks } from "../../protocol/api/index.ts";
import { parseWithFlags } from "./keys.ts";
import type { Page } from "./live.ts";
import { fetchJson, isDenial, StatusError, sendWrite } from "./request.ts";
import { readTimeline } from "./timeline.ts";

/** A key that a session has locked. */
export interface Lock {
	readonly name: string;
	readonly session: SessionLocks;
	/** Every contender for a semaphore locks a key of its own, so that key does not show who holds the semaphore. */
	readonly role: "holder" | "waiter" | "unknown";
	/** Undefined if the history does not show when the session got the lock. */
	readonly since: string | undefined;
}

export interface Locks {
	readonly sessions: readonly SessionLocks[];
	readonly locks: readonly Lock[];
}

/** The contenders of additional semaphores have an unknown role, because each semaphore takes two requests. */
const semaphoresMax = 20;

/** Reads the sessions with their locks. The result is polled, because renewing a session does not count as a change. */
export async function readLocks(signal: AbortSignal): Promise<Page<Locks>> {
	const [{ value: sessions, isPartial }, changes] = await Promise.all([
		fetchJson<readonly SessionLocks[]>("v1/disco/locks", signal),
		readTimeline({ kind: "lock", limit: "1000" }, signal),
	]);

	const locked = sessions.flatMap((session) => session.Keys.map((name) => ({ name, session })));
	const semaphoreKeys = [...new Set(locked.flatMap((each) => semaphoreKey(each) ?? []))].slice(0, semaphoresMax);
	const semaphores = new Map(
		await Promise.all(semaphoreKeys.map(async (key) => [key, await readSemaphore(key, signal)] as const)),
	);
	// The oldest entries come first, so that the newest one of each key remains.
	const lastChanges = new Map(changes.value.Entries.toReversed().map((entry) => [entry.Key, entry]));

	const locks = locked.map((each): Lock => {
		const { ID: id } = each.session;
		const key = semaphoreKey(each);
		const semaphore = key === undefined ? null : semaphores.get(key);
		if (semaphore === undefined) return { ...each, role: "unknown", since: undefined };

		const change = lastChanges.get(each.name);
		const lockedAt = change?.After === id ? change.Time : undefined;
		if (semaphore === null) return { ...each, role: "holder", since: lockedAt };
		if (!semaphore.value.includes(id)) return { ...each, role: "waiter", since: lockedAt };

		const joined = semaphore.changes.find(
			({ Before, After }) => After?.includes(id) && Before !== null && !Before?.includes(id),
		);
		return { ...each, role: "holder", since: joined?.Time };
	});
	return { value: { sessions, locks }, isPartial };
}

/** Returns the key that lists the holders, if a locked key has the form `PREFIX/SESSION` of a semaphore's contender. */
function semaphoreKey({ name, session }: Pick<Lock, "name" | "session">): string | undefined {
	return name.endsWith(`/${session.ID}`) ? `${name.slice(0, -session.ID.length)}.lock` : undefined;
}

/**
 * Reads a semaphore's list of holders, and its changes. Returns null if it does not exist, or undefined if it is
 * hidden.
 */
async function readSemaphore(key: string, signal: AbortSignal) {
	try {
		const [pairs, changes] = await Promise.all([
			fetchJson<readonly KeyRecord[]>(`v1/kv/?${new URLSearchParams({ key })}`, signal),
			readTimeline({ kind: "key", key, limit: "100" }, signal),
		]);
		return { value: atob(pairs.value[0]?.Value ?? ""), changes: changes.value.Entries };
	} catch (error) {
		if (isDenial(error)) return undefined;
		if (error instanceof StatusError && error.status === 404) return null;
		throw error;
	}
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

/**
 * Releases a lock on behalf of its session. The key keeps its value. Returns the index of the release, or undefined if
 * the session had already given up the lock.
 */
export function releaseLock(key: string, session: string): Promise<number | undefined> {
	return changeLock("unlock", key, session);
}

/** Undoes the release at an index. Fails if the session has ended, or if the key has changed since. */
export async function restoreLock(key: string, session: string, releaseIndex: number): Promise<void> {
	await changeLock("lock", key, session, releaseIndex);
}

/**
 * Locks or unlocks a key on behalf of a session. Both operations also write a value, so this reads the current value
 * and writes it back. The write is a transaction that checks the key's index, so that it cannot overwrite a concurrent
 * change. Returns the index of the write.
 */
async function changeLock(verb: "lock" | "unlock", key: string, session: string, expectedIndex?: number) {
	for (let attempt = 1; ; attempt++) {
		// Unlike `get`, this verb does not fail for a missing key. It returns a record with the index 0.
		const readRequest = JSON.stringify([{ KV: { Verb: "get-or-empty", Key: key } }]);
		const record = await sendTransaction(readRequest);
		if (record === undefined || record.ModifyIndex === 0)
			throw new Error(`${key} no longer exists. Its holder may have stopped and deleted it.`);
		const holder = record.Session ?? "";
		if (holder !== "" && holder !== session) throw new Error(`Another session now holds ${key}.`);
		if (verb === "unlock" && holder === "") return undefined;
		if (expectedIndex !== undefined && record.ModifyIndex !== expectedIndex)
			throw new Error(`${key} has changed since its release.`);

		const { Value, Flags, ModifyIndex } = record;
		const operations = [
			{ KV: { Verb: "check-index", Key: key, Index: ModifyIndex } },
			{ KV: { Verb: verb, Key: key, Value: Value ?? "", Flags, Session: session } },
		];
		// The flags that mark a key as a lock are too large for a number, so they pass through as text.
		const body = JSON.stringify(operations).replace(/"Flags":"(\d+)"/, '"Flags":$1');

		try {
			return (await sendTransaction(body))?.ModifyIndex;
		} catch (error) {
			const isConflict = error instanceof StatusError && error.status === 409;
			if (!isConflict) throw error;
			if (attempt === attemptsMax) throw new Error(`The agent refused to ${verb} ${key}: ${rollbackCause(error)}`);
		}
	}
}

/** Returns the key as the last operation has left it. */
async function sendTransaction(body: string): Promise<KeyRecord | undefined> {
	const response = parseWithFlags(await sendWrite("PUT", "v1/txn", body));
	return (response as { readonly Results: readonly { readonly KV: KeyRecord }[] }).Results.at(-1)?.KV;
}

/** Returns why the agent has refused a transaction. Its response is JSON, unless it was cut off or a proxy sent it. */
function rollbackCause({ message }: StatusError): string {
	const [, quoted] = /"What":\s*("(?:[^"\\]|\\.)*")/.exec(message) ?? [];
	return quoted === undefined ? message : (JSON.parse(quoted) as string);
}
