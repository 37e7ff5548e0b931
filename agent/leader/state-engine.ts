import type { Leadership } from "../endpoints/index.ts";
import type { CommandResult } from "../fsm/index.ts";
import type { ReplicatedLog } from "../raft/index.ts";
import type { StateStore } from "../state/index.ts";
import type { EtcdEngine } from "./etcd-engine.ts";
import type { RaftEngine } from "./raft-engine.ts";

/** A server's state, together with the log through which all changes to it are applied. */
export interface StateEngine {
	readonly store: StateStore;
	readonly log: ReplicatedLog<CommandResult>;
	/** Absent if the state is only in memory. This server is then always the leader. */
	readonly leadership?: Leadership;
	/** Present if the servers replicate the log themselves. */
	readonly raft?: RaftEngine;
	/** Present if the log is in etcd. */
	readonly etcd?: EtcdEngine;
}
