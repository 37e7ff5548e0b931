import { pause } from "../lib/env/index.ts";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/clock.ts";
import { mayBeCutOff } from "./cut-off.ts";
import type { KvClient } from "./kv.ts";
import { cleanKey } from "./kv-path.ts";
import type { SessionClient } from "./session.ts";

/**
 * Flags that mark the keys as locks or semaphores, so that other tools recognize them. Consul uses the same numbers.
 */
const lockFlags = 3304740253564472344n;
const semaphoreFlags = 16210313421097356768n;

/**
 * The session's TTL. The session is renewed at half this interval. If the holder crashes, its session expires after
 * this time, which frees the lock.
 */
const sessionTtlMs = 15_000;
/**
 * The delay after a failed request, and between attempts to lock a key during its lock-delay (the period after the
 * previous holder's session has ended, in which the agent rejects new holders).
 */
const retryMs = 1_000;
/** The maximum wait of each blocking query. */
const waitMs = 15_000;

/** The parts of a client that locks use. */
export interface LockingClient {
	readonly kv: KvClient;
	readonly session: SessionClient;
}

/** A lock or semaphore that this process holds. */
export interface HeldLock {
	/**
	 * Aborted when the lock is lost, because its session ended or the agent was unreachable for too long. Stop your work
	 * when that happens.
	 */
	readonly lost: AbortSignal;
	/** Releases the lock. */
	release(): Promise<void>;
	/** Releases the lock at the end of an `await using` block. */
	[Symbol.asyncDispose](): Promise<void>;
}

export interface LockOptions {
	readonly client: LockingClient;
	/** The lock is the key `.lock` below this prefix. */
	readonly prefix: string;
	/** Number of processes that can hold the lock at the same time. With more than one, the lock is a semaphore. */
	readonly holders: number;
	/** Name of the session. */
	readonly name: string;
	/** Number of consecutive failed requests after which the lock is considered lost. */
	readonly monitorRetries: number;
	/** Stops waiting for the lock. */
	readonly signal: AbortSignal;
	/** Receives progress messages while waiting for the lock. */
	readonly tell: (text: string) => void;
}

/**
 * Waits for a lock or a semaphore. Returns undefined if `signal` was aborted first. Most programs use `client.lock`
 * instead. Error: `LOCK_CONFLICT`.
 *
 * The protocol is Consul's. A lock is the key `PREFIX/.lock`, acquired with a session. For a semaphore, each process
 * acquires its own contender key `PREFIX/SESSION`, and adds its session to the list of holders in `PREFIX/.lock` if
 * that list has room.
 */
export async function acquireLock(options: LockOptions): Promise<HeldLock | undefined> {
	const { client, name, holders, signal } = options;
	// A semaphore's contender key is deleted together with its session, so that crashed processes leave no keys behind.
	const behavior = holders > 1 ? { Behavior: "delete" as const } : {};
	const sessionRequest = { Name: name, TTL: `${sessionTtlMs / 1000}s`, ...behavior };
	const session = await client.session.create(sessionRequest, { signal }).catch((error: unknown) => {
		if (!signal.aborted) throw error;
		// If the agent created the session anyway, it expires after its TTL.
		return undefined;
	});
	if (session === undefined) return undefined;

	const renewing = new AbortController();
	const lost = new AbortController();
	const renewalLoop = renewSession(client, session, options, renewing.signal, lost);

	const prefix = cleanKey(options.prefix);
	const key = `${prefix}/.lock`;
	const context: LockContext = { ...options, prefix, key, session, contenderKey: `${prefix}/${session}` };
	let isHeld = false;
	try {
		isHeld = holders === 1 ? await takeLock(context) : await takeSemaphore(context);
	} catch (error) {
		if (!signal.aborted) throw error;
	} finally {
		if (!isHeld) await endSession(context, renewing, renewalLoop);
	}
	if (!isHeld) return undefined;

	const monitoring = new AbortController();
	void monitor(context, monitoring.signal, lost);

	let released: Promise<void> | undefined;
	const release = () => {
		released ??= (async () => {
			monitoring.abort();
			try {
				if (holders === 1) await client.kv.put(key, "", { flags: lockFlags, release: session });
				else await leaveSemaphore(context);
			} finally {
				// If the release failed, the lock is freed when its session ends, at the latest after the TTL.
				await endSession(context, renewing, renewalLoop);
			}
		})();
		return released;
	};
	return { lost: lost.signal, release, [Symbol.asyncDispose]: release };
}

interface LockContext extends LockOptions {
	/** The key `PREFIX/.lock`. */
	readonly key: string;
	/** The ID of our session. */
	readonly session: string;
	/** The key `PREFIX/SESSION`, which shows that this process is alive. Only semaphores use it. */
	readonly contenderKey: string;
}

/**
 * Renews the session until `signal` is aborted. Aborts `lost` if the session no longer exists, or if too many renewals
 * fail in a row.
 */
async function renewSession(
	client: LockingClient,
	session: string,
	{ monitorRetries }: LockOptions,
	signal: AbortSignal,
	lost: AbortController,
): Promise<void> {
	let failures = 0;
	while (!signal.aborted) {
		await pause(failures > 0 ? retryMs : sessionTtlMs / 2, nodeClock, signal);
		if (signal.aborted) return;

		try {
			if ((await client.session.renew(session, { signal })) === undefined) {
				lost.abort();
				return;
			}
			failures = 0;
		} catch {
			failures++;
			if (failures > monitorRetries && !signal.aborted) {
				lost.abort();
				return;
			}
		}
	}
}

/** Stops renewing the session, destroys it, and deletes the lock's key if no other process uses it. */
async function endSession(context: LockContext, renewing: AbortController, renewalLoop: Promise<void>): Promise<void> {
	const { client, session } = context;
	renewing.abort();
	await renewalLoop;
	await client.session.destroy(session).catch(() => undefined);
	await removeIfUnused(context);
}

/** Waits until the key is free, and then acquires it. Returns false if `signal` is aborted first. */
async function takeLock({ client, key, session, signal, tell: reportProgress }: LockContext): Promise<boolean> {
	let index = 0;
	let wasRejected = false;
	while (!signal.aborted) {
		const { value: pair, index: readIndex } = await client.kv
			.get(key, { signal, index, waitMs, consistency: "consistent" })
			.catch(ignoreInterruption(signal, index));
		if (signal.aborted) return false;
		// A proxy cut off the blocking query, so read again without blocking.
		if (readIndex === undefined) {
			index = 0;
			continue;
		}

		if (pair !== undefined && BigInt(pair.Flags) !== lockFlags) throw conflictError(key, "a lock");
		if (pair?.Session !== undefined && pair.Session !== "") {
			if (index === 0) reportProgress("Another process holds the lock, waiting ...");
			index = readIndex;
			wasRejected = false;
			continue;
		}

		index = 0;
		// The key is free, yet our last attempt was rejected. The likely cause is the lock-delay, so pause before trying
		// again. Pausing directly after the rejection would be too early, because another process may just have been
		// faster.
		if (wasRejected) await pause(retryMs, nodeClock, signal);
		if (await client.kv.put(key, "", { flags: lockFlags, acquire: session, signal })) return true;
		wasRejected = true;
	}
	return false;
}

/** The JSON value of a semaphore's key: its limit, and the session IDs of its holders. */
interface SemaphoreState {
	readonly Limit: number;
	readonly Holders: Readonly<Record<string, boolean>>;
}

/**
 * Waits until the semaphore has a free slot, and then joins its holders. Returns false if `signal` is aborted first.
 */
async function takeSemaphore(context: LockContext): Promise<boolean> {
	const { client, key, session, contenderKey, holders, signal, prefix, tell: reportProgress } = context;
	await client.kv.put(contenderKey, "", { flags: semaphoreFlags, acquire: session, signal });

	let index = 0;
	while (!signal.aborted) {
		const { value: pairs, index: readIndex } = await client.kv
			.list(`${prefix}/`, { signal, index, waitMs, consistency: "consistent" })
			.catch(ignoreInterruption(signal, index));
		if (signal.aborted) return false;
		// A proxy cut off the blocking query, so read again without blocking.
		if (readIndex === undefined) {
			index = 0;
			continue;
		}

		const pair = pairs?.find((each) => each.Key === key);
		if (pair !== undefined && BigInt(pair.Flags) !== semaphoreFlags) throw conflictError(key, "a semaphore");
		const state = parseState(pair?.Value ?? null, holders);
		if (state.Limit !== holders) {
			throw new DiscoError(
				"LOCK_CONFLICT",
				`semaphore ${prefix} has a limit of ${state.Limit} holders, not ${holders}; use -n=${state.Limit}`,
			);
		}

		// A holder is alive only if its session still locks its contender key. Dead holders are dropped from the list.
		const liveSessions = new Set((pairs ?? []).filter((each) => each.Session).map((each) => each.Session));
		const liveHolders = Object.keys(state.Holders).filter((holder) => liveSessions.has(holder));
		if (liveHolders.length >= holders) {
			if (index === 0) reportProgress(`${holders} other processes hold the semaphore, waiting ...`);
			index = readIndex;
			continue;
		}

		const next = { Limit: holders, Holders: Object.fromEntries([...liveHolders, session].map((id) => [id, true])) };
		const cas = pair?.ModifyIndex ?? 0;
		if (await client.kv.put(key, JSON.stringify(next), { flags: semaphoreFlags, cas, signal })) return true;
		index = 0;
	}
	return false;
}

/** Removes our session from the list of holders, retrying if another process changes the list at the same time. */
async function leaveSemaphore({ client, key, session, contenderKey, holders }: LockContext): Promise<void> {
	for (;;) {
		const pair = (await client.kv.get(key, { consistency: "consistent" })).value;
		if (pair === undefined) break;
		const state = parseState(pair.Value, holders);
		if (state.Holders[session] === undefined) break;

		const otherHolders = Object.fromEntries(Object.entries(state.Holders).filter(([id]) => id !== session));
		const value = JSON.stringify({ Limit: state.Limit, Holders: otherHolders });
		if (await client.kv.put(key, value, { flags: semaphoreFlags, cas: pair.ModifyIndex })) break;
	}

	await client.kv.delete(contenderKey);
}

/**
 * Deletes the lock's key if no process holds or contends for it. If another process locks the key at the same moment,
 * the key's index changes and the check-and-set delete has no effect.
 */
async function removeIfUnused({ client, key, prefix, holders }: LockContext): Promise<void> {
	try {
		const pairs = (await client.kv.list(`${prefix}/`, { consistency: "consistent" })).value;
		const pair = pairs.find((each) => each.Key === key);
		if (pair === undefined || (pair.Session ?? "") !== "") return;
		// A process that was refused because the key is of another kind must leave it to those who use it.
		if (BigInt(pair.Flags) !== (holders === 1 ? lockFlags : semaphoreFlags)) return;
		if (holders > 1 && pairs.some((each) => (each.Session ?? "") !== "")) return;
		await client.kv.delete(key, { cas: pair.ModifyIndex });
	} catch {
		// The empty key is left behind, which does not affect its next user.
	}
}

/**
 * Watches our key while we hold the lock. Aborts `lost` if our session no longer locks the key, or if too many reads
 * fail in a row.
 */
async function monitor(context: LockContext, signal: AbortSignal, lost: AbortController): Promise<void> {
	const { client, key, session, contenderKey, holders, monitorRetries } = context;
	const watchedKey = holders === 1 ? key : contenderKey;
	let index = 0;
	let failures = 0;

	while (!signal.aborted && !lost.signal.aborted) {
		try {
			const response = await client.kv.get(watchedKey, { signal, index, waitMs, consistency: "consistent" });
			failures = 0;
			// If the index goes backwards, the agent has lost its data, so start again without blocking.
			index = response.index >= index ? response.index : 0;
			if (response.value?.Session !== session) lost.abort();
		} catch {
			failures++;
			index = 0;
			if (failures > monitorRetries && !signal.aborted) lost.abort();
			else await pause(retryMs, nodeClock, signal);
		}
	}
}

/** Decodes a semaphore's base64 value. A missing value means that the semaphore has no holders yet. */
function parseState(value: string | null, limit: number): SemaphoreState {
	if (value === null) return { Limit: limit, Holders: {} };
	try {
		const state = JSON.parse(Buffer.from(value, "base64").toString("utf8")) as Partial<SemaphoreState>;
		return { Limit: state.Limit ?? limit, Holders: state.Holders ?? {} };
	} catch (error) {
		throw new DiscoError(
			"LOCK_CONFLICT",
			`the semaphore's key does not contain JSON (${errorMessage(error)}); remove the key`,
		);
	}
}

/**
 * Returns an error handler for a blocking query that starts now. It turns an abort or a proxy timeout into a result
 * without an index, and rethrows any other error.
 */
function ignoreInterruption(signal: AbortSignal, index: number) {
	const startedAtMs = nodeClock.monotonicMs();

	return (error: unknown) => {
		const isCutOff = mayBeCutOff(error, index, nodeClock.monotonicMs() - startedAtMs);
		if (signal.aborted || isCutOff) return { value: undefined, index: undefined };
		throw error;
	};
}

function conflictError(key: string, expectedKind: string): DiscoError {
	return new DiscoError("LOCK_CONFLICT", `key ${key} is in use and is not ${expectedKind}; choose another prefix`);
}
