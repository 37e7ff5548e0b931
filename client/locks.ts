import { DiscoError } from "../lib/errors.ts";
import { acquireLock, type HeldLock, type LockingClient } from "./lock.ts";

export interface LockRequest {
	/** Name of the session that holds the lock (default: `disco client`). */
	readonly name?: string;
	/** Stops waiting; the call fails with `REQUEST_ABORTED`. */
	readonly signal?: AbortSignal;
	/** Number of consecutive failed requests after which the lock is considered lost (default: 3). */
	readonly monitorRetries?: number;
}

/**
 * Distributed locks. They use the same keys as `disco lock`, `consul lock` and Consul's Go library, so all of these can
 * compete for the same lock.
 */
export interface Locks {
	/**
	 * Waits for the lock below `prefix` and holds it until you release it:
	 * `await using held = await client.lock("jobs/backup")`. Stop your work when `held.lost` is aborted. Errors:
	 * `LOCK_CONFLICT`, `REQUEST_ABORTED`.
	 */
	lock(prefix: string, request?: LockRequest): Promise<HeldLock>;
	/** Like `lock`, but `holders` processes can hold it at the same time. All of them must pass the same number. */
	semaphore(prefix: string, holders: number, request?: LockRequest): Promise<HeldLock>;
}

export function createLocks(client: LockingClient): Locks {
	const acquire = async (prefix: string, holders: number, request: LockRequest): Promise<HeldLock> => {
		const held = await acquireLock({
			client,
			prefix: prefix.replace(/^\/+|\/+$/g, ""),
			holders,
			name: request.name ?? "disco client",
			monitorRetries: request.monitorRetries ?? 3,
			signal: request.signal ?? new AbortController().signal,
			tell: () => {},
		});
		if (held === undefined) throw new DiscoError("REQUEST_ABORTED", `stopped waiting for the lock at ${prefix}`);
		return held;
	};

	return {
		lock: (prefix, request = {}) => acquire(prefix, 1, request),
		semaphore: (prefix, holders, request = {}) => acquire(prefix, holders, request),
	};
}
