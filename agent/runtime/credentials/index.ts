/**
 * Manages the agent's own tokens and certificates, and resolves the permissions of the tokens that its clients send.
 */
export { openAgentTokens, type ReloadableTokens } from "./agent-tokens.ts";
export { type AutoEncrypt, startAutoEncrypt } from "./auto-encrypt.ts";
export { createClientPermissions } from "./client-permissions.ts";
export { currentSealKey, enrollmentSettings, gossipAddresses, removedNodes } from "./enrollment.ts";
export { followCa } from "./follow-ca.ts";
export { followRemovals } from "./follow-removals.ts";
export { addManagementToken, initializeClusterState } from "./found-cluster.ts";
export { cacheHashes } from "./hash-cache.ts";
export { maintainIdentity } from "./keep-identity.ts";
export { keepIncarnation } from "./keep-incarnation.ts";
export { primaryPermissions } from "./primary-permissions.ts";
export { recordRegistrationUses } from "./record-registration-uses.ts";
export { withRecoveryToken, withServerRecoveryToken } from "./recovery-token.ts";
export { removedIds } from "./removed-elsewhere.ts";
export { reportUses } from "./report-uses.ts";
export { serveJoin } from "./serve-join.ts";
export { openTokensFile } from "./tokens-file.ts";
export { fileRenewalAdvice, serverRenewalAdvice, watchCertificates } from "./watch-certificates.ts";
export { watchOwnTokens } from "./watch-own-tokens.ts";
