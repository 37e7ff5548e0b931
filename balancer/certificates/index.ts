/** Finds, orders and renews the certificates of a balancer (docs/reference/certificates.md). */
export { createCertificates } from "./certificates.ts";
export { ownTokenPrefixes } from "./http-tokens.ts";
export type * from "./types.ts";
