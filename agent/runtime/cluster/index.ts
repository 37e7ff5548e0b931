/**
 * Connects gossip and Raft: opens the Raft engine, bootstraps a cluster, and performs the leader's duties (autopilot,
 * and keeping members in the catalog). No other directory uses both.
 */
export { type CommonClock, createCommonClock } from "./common-clock.ts";
export { type EtcdEngine, createEtcdEngine } from "./etcd-engine.ts";
export { type Cluster, openCluster } from "./open-cluster.ts";
export { type RaftEngine, createRaftEngine } from "./raft-engine.ts";
export { aliveServers, serversInAllDatacenters, serverMember, serversInDatacenter } from "./server-member.ts";
