/**
 * A regular expression fragment for the words that always mark a name as a secret. Each caller adds weaker words such
 * as `key` by its own rule, because a false match costs little in a log, but removes Meta from a service.
 */
export const certainSecretWords = "password|passwd|passphrase|secret|credential";
