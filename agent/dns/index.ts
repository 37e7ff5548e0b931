export type { PreparedQueries } from "./prepared-queries.ts";
export { createDnsServer, type DnsServer, type DnsServerDependencies } from "./server.ts";
