/** Keeps a running agent's certificates and identity current, and uses them on the server port. */
export { type AutoEncrypt, startAutoEncrypt } from "./auto-encrypt.ts";
export { currentSealKey, enrollmentSettings, gossipAddresses, removedNodes } from "./enrollment.ts";
export { followCa } from "./follow-ca.ts";
export { followRemovals } from "./follow-removals.ts";
export { addManagementToken, initializeClusterState } from "./found-cluster.ts";
export { maintainIdentity } from "./keep-identity.ts";
export { keepIncarnation } from "./keep-incarnation.ts";
export { removedIds } from "./removed-elsewhere.ts";
export { createRpcTls, type RpcTls } from "./rpc-tls.ts";
export { serveJoin } from "./serve-join.ts";
export { serverLogin } from "./server-login.ts";
export { handLeadershipToSigner } from "./stages/hand-leadership-to-signer.ts";
export { joinCluster } from "./stages/join-cluster.ts";
export { secureCluster } from "./stages/secure-cluster.ts";
export { fileRenewalAdvice, serverRenewalAdvice, watchCertificates } from "./watch-certificates.ts";
