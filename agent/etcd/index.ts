export { type EtcdClient, type EtcdClientOptions, openEtcdClient } from "./client/index.ts";
export { EtcdLog, type EtcdLogOptions, type EtcdStats, etcdEntryBytesMax } from "./etcd-log.ts";
export type { KnownLog } from "./prepare-log.ts";
