export { type EtcdClient, type EtcdClientOptions, openEtcdClient } from "./client/index.ts";
export { type EtcdStats, EtcdLog, type EtcdLogOptions, etcdEntryBytesMax } from "./etcd-log.ts";
