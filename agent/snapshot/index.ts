/** Snapshot archives in disco's and in Consul's format. */

export { writeBackupArchive } from "./backup-archive.ts";
export { type Backup, openBackupDirectory } from "./backup-directory.ts";
export { convertToConsulArchive } from "./consul/consul-archive.ts";
export { readSnapshotContent, type SnapshotContent } from "./content.ts";
export { snapshotEndpoints } from "./snapshot.ts";
export { savedServers, summarizeSnapshot } from "./summary.ts";
