/**
 * Connects gossip and Raft: opens the Raft engine, bootstraps a cluster, and performs the leader's duties (autopilot,
 * and keeping members in the catalog). No other directory uses both.
 */
export { type CommonClock, createCommonClock } from "./common-clock.ts";
export { createEtcdEngine, type EtcdEngine } from "./etcd-engine.ts";
export { type Cluster, dependsOnOthers, openCluster } from "./open-cluster.ts";
export { createRaftEngine, type RaftEngine } from "./raft-engine.ts";
export { recordLeader } from "./record-leader.ts";
export type { StateEngine } from "./state-engine.ts";
