import { DiscoError } from "../../lib/errors.ts";

/**
 * Reports whether this server is the leader and has applied everything that was committed before it was elected. Code
 * that only the leader may run depends on it, such as invalidating sessions and enforcing lock-delays. Where a
 * `Leadership` is optional and absent, the server counts as the leader.
 */
export interface Leadership {
	isLeader(): boolean;
	/** Registers a listener that is called whenever this server gains or loses leadership. */
	observe(changed: (isLeader: boolean) => void): void;
}

/** Fails with `NO_LEADER` if this server is not the leader. */
export function requireLeadership(leadership: Leadership | undefined): void {
	if (leadership?.isLeader() === false)
		throw new DiscoError(
			"NO_LEADER",
			"this server is not the leader; send the request to the leader, or try again in a moment",
			{
				retryable: true,
			},
		);
}
