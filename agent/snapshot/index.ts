/** Snapshot archives in disco's and in Consul's format. */

export { type Backup, backupDir } from "./backup-directory.ts";
export { consulArchiveOf } from "./consul/consul-archive.ts";
export { type SnapshotContent, snapshotContent } from "./content.ts";
export { snapshotEndpoints } from "./snapshot.ts";
export { savedServers, summarizeSnapshot } from "./summary.ts";
