/** Admits agents to a secure cluster, and renews the cluster's certificates and keys. */

export { deleteTokens, nodeGrants } from "./agent-acl-tokens.ts";
export { caEndpoints } from "./ca.ts";
export { clusterTrustDomain } from "./consul-clients.ts";
export type { DatacenterLinks, WanAddresses } from "./datacenter.ts";
export { type EnrollmentSettings, enrollmentEndpoints } from "./enrollment.ts";
export { serverValueKeys } from "./server-value-keys.ts";
export type { PoolAgent } from "./stages.ts";
export { toolTokenInput } from "./tool-tokens.ts";
