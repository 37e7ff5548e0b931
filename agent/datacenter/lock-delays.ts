import type { Clock } from "../../lib/env/index.ts";

/**
 * After a session is invalidated, its keys cannot be locked for the length of its lock-delay, so that a client that
 * lost a lock without noticing has time to stop. As in Consul, each server keeps the delays in memory without
 * replicating them, so they are lost on restart.
 */
export interface LockDelays {
	/** Starts the lock-delay of a session that has ended, for the keys that it held. */
	begin(keys: readonly string[], lockDelayMs: number): void;
	/** Returns whether the key may not be locked yet. */
	isDelayed(key: string): boolean;
}

export function createLockDelays(clock: Clock): LockDelays {
	/** Maps a key to the time at which it can be locked again. Entries are deleted once that time has passed. */
	const freeAtMs = new Map<string, number>();

	function removeExpired(keys: readonly string[]): void {
		for (const key of keys) if ((freeAtMs.get(key) ?? 0) <= clock.monotonicMs()) freeAtMs.delete(key);
	}

	return {
		begin(keys, lockDelayMs) {
			if (lockDelayMs <= 0 || keys.length === 0) return;
			for (const key of keys) freeAtMs.set(key, clock.monotonicMs() + lockDelayMs);
			clock.after(lockDelayMs, () => removeExpired(keys));
		},
		isDelayed: (key) => (freeAtMs.get(key) ?? 0) > clock.monotonicMs(),
	};
}
