/**
 * Connects gossip and Raft: opens the Raft engine, bootstraps a cluster, and performs the leader's duties (autopilot,
 * and keeping members in the catalog). No other directory uses both.
 */
export { type CommonClock, commonClock } from "./common-clock.ts";
export { type EtcdEngine, etcdEngine } from "./etcd-engine.ts";
export { type Cluster, openCluster } from "./open-cluster.ts";
export { type RaftEngine, raftEngine } from "./raft-engine.ts";
export { aliveServers, allServersOf, serverMember, serversOf } from "./server-member.ts";
