/**
 * The reasons why two members disagree about encryption. A member sends the reason to its peer as text, and the first
 * two are Consul's. Do not reword them: the peer recognizes them, also if it runs another release.
 */
export const encryptionFailures = {
	notConfigured: "Remote state is encrypted and encryption is not configured",
	notEncrypted: "Encryption is configured but remote state is not encrypted",
	/** Only the part that all releases have in common. */
	wrongKey: "none of our keys opens",
} as const;
