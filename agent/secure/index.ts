/** How servers admit agents to a secure cluster, and renew its certificates and keys. */

export { deleteTokens, nodeGrants } from "./agent-acl-tokens.ts";
export { authorityEndpoints } from "./authority.ts";
export { trustDomainOf } from "./consul-clients.ts";
export type { MembershipElsewhere, WanAddresses } from "./datacenter.ts";
export { type MembershipSettings, membershipEndpoints } from "./membership.ts";
export type { PoolAgent } from "./stages.ts";
export { toolTokenInput } from "./tool-tokens.ts";
