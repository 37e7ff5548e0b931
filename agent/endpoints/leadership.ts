import { DiscoError } from "../../lib/errors.ts";

/**
 * Reports whether this server is the leader and has applied everything that was committed before it was elected. Only
 * the leader invalidates sessions and enforces lock-delays. A server without a `Leadership` is always the leader.
 */
export interface Leadership {
	leads(): boolean;
	/** Registers a listener that is called after each change. */
	observe(changed: (leads: boolean) => void): void;
}

/** Fails with `NO_LEADER` if this server is not the leader. */
export function requireLeadership(leadership: Leadership | undefined): void {
	if (leadership?.leads() === false)
		throw new DiscoError(
			"NO_LEADER",
			"this server is not the leader; send the request to the leader, or try again in a moment",
			{
				retryable: true,
			},
		);
}
