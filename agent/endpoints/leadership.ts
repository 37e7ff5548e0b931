import { DiscoError } from "../../lib/errors.ts";

/**
 * Reports whether this server leads and has applied everything that was committed before it did. Only the leader ends sessions and
 * judges lock-delays. A server without a `Leadership` always leads.
 */
export interface Leadership {
	leads(): boolean;
	/** Called after each change. */
	observe(changed: (leads: boolean) => void): void;
}

/** Fails with `NO_LEADER` on a server that does not lead. */
export function requireLeads(leadership: Leadership | undefined): void {
	if (leadership?.leads() === false)
		throw new DiscoError("NO_LEADER", "this server is not the leader; ask the leader, or try again in a moment", {
			retryable: true,
		});
}
