import { errorCode } from "../../lib/errors.ts";

/**
 * Decides which ACL denials are worth logging. A program retries a denied read until the token is allowed to make it,
 * and several reads may be denied for the same reason.
 */
export interface DenialTracker {
	/**
	 * Records that the read with this ID has failed. Returns false if the error is a denial whose reason has already been
	 * logged, and true for any other error.
	 */
	shouldLog(id: string, error: Error): boolean;
	/** Records that a read has succeeded, so that a later denial is reported again. */
	recordSuccess(id: string): void;
}

export function createDenialTracker(): DenialTracker {
	/** The IDs of the denied reads, by reason. */
	const deniedReads = new Map<string, Set<string>>();
	const recordSuccess = (id: string) => {
		for (const [reason, ids] of deniedReads) if (ids.delete(id) && ids.size === 0) deniedReads.delete(reason);
	};

	return {
		recordSuccess,
		shouldLog(id, error) {
			const reason = denialReason(error);
			if (reason === undefined) return true;

			const known = deniedReads.get(reason);
			// The read is now denied for a new reason, so remove it from its previous one.
			if (known === undefined) recordSuccess(id);
			deniedReads.set(reason, (known ?? new Set()).add(id));
			return known === undefined;
		},
	};
}

/**
 * Returns the agent's message from a 403 response, or the message of a `READ_DENIED` error, which means that ACLs
 * filtered all entries out of a response. Returns undefined for other errors.
 */
export function denialReason(error: Error): string | undefined {
	if (errorCode(error) === "READ_DENIED") return error.message;
	if (errorCode(error) !== "HTTP_STATUS" || !("status" in error) || error.status !== 403) return undefined;
	return "body" in error ? String(error.body) : error.message;
}

/** Returns whether the agent or Vault has refused a read. Unlike an outage, that lasts until somebody acts. */
export function isDenial(error: Error): boolean {
	const code = errorCode(error);
	if (code === "VAULT_STATUS") return "status" in error && error.status === 403;
	return code === "VAULT_LOGIN_REFUSED" || code === "VAULT_TOKEN_INVALID" || denialReason(error) !== undefined;
}
