/** Keeps a running agent's own tokens, and resolves the permissions of the tokens that its clients send. */

export { openAgentTokens } from "./agent-tokens.ts";
export { createClientPermissions } from "./client-permissions.ts";
export { cacheHashes } from "./hash-cache.ts";
export { primaryPermissions } from "./primary-permissions.ts";
export { recordRegistrationUses } from "./record-registration-uses.ts";
export { withRecoveryToken, withServerRecoveryToken } from "./recovery-token.ts";
export { reportUses } from "./report-uses.ts";
export { openTokensFile } from "./tokens-file.ts";
export { watchOwnTokens } from "./watch-own-tokens.ts";
