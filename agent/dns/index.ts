export type { PreparedQueries } from "./prepared-queries.ts";
export { createDnsServer, type DnsServer, type DnsServerParts } from "./server.ts";
