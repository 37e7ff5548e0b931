import type { Activity, Clock, Network, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { Trace } from "../../protocol/api/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { EventAudience } from "../datacenter/index.ts";
import type { GuardedEndpoints, UserEvent } from "../endpoints/index.ts";
import type { RpcTls } from "../enrollment/credentials/index.ts";
import type { LanPool } from "../gossip/pool/index.ts";
import type { Cluster, StateEngine } from "../leader/index.ts";
import type { AgentTokens } from "../local/index.ts";
import type { AgentMetricName } from "../metrics/index.ts";
import type { DatacenterEndpoints } from "../rpc/index.ts";
import type { UseLog } from "../security/policy/index.ts";
import type { FairQueue } from "../util/fair-queue/index.ts";
import type { ActiveConfig } from "./active-config.ts";
import type { Capacity } from "./capacity/index.ts";

/** Everything that a server needs from the rest of the agent. */
export interface ServerDependencies {
	readonly config: RuntimeConfig;
	readonly active: Pick<ActiveConfig, "current">;
	readonly tokens: AgentTokens;
	readonly nodeId: string;
	/** Returns the gossip pool, or undefined while it is not open. */
	readonly pool: () => LanPool | undefined;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly random: Random;
	/** The network for connections to servers of this datacenter. */
	readonly network: Network;
	readonly rpcTls: RpcTls;
	readonly metrics: Metrics<AgentMetricName>;
	/** Wraps the endpoints that other agents call. */
	readonly wrapServed: (endpoints: GuardedEndpoints) => GuardedEndpoints;
	/** Schedules incoming calls from other agents. */
	readonly queue: FairQueue;
	/** Sends the traces of changes to the OTLP receivers, if any are configured. */
	readonly sendTraces: (traces: readonly Trace[]) => Promise<void>;
	readonly logger: Logger;
	readonly sendEvent: (event: UserEvent) => void;
	readonly eventAudience: EventAudience;
	/**
	 * Called when this server, as the leader, has queued an action (such as enabling maintenance mode) for its own agent.
	 */
	readonly onActions: () => void;
	/** Called when this agent has to stop, because it cannot read its data, or a recovery has given it up. */
	readonly onUnusable: () => void;
	/**
	 * Collects the permissions that tokens use without a matching rule. It is filled only if `observesUses` returns true.
	 */
	readonly uses: UseLog;
	/**
	 * Resolves when the agent must stop. It is used only to interrupt startup; a running server is closed through
	 * `opened`.
	 */
	readonly stopping: Promise<void> | undefined;
	/** The cleanup functions for everything that has been opened. They are called in reverse order. */
	readonly opened: (() => Promise<void> | void)[];
}

/** The parts of a server that are opened before its endpoints. */
export interface ServerCore {
	readonly engine: StateEngine;
	readonly cluster: Cluster;
	readonly capacity: Capacity;
	readonly datacenters: DatacenterEndpoints;
}
