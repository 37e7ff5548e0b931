import type { Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { ConsumerLog } from "../datacenter/index.ts";
import type { AgentTokens } from "../local/index.ts";
import type { FairQueue } from "../util/fair-queue/index.ts";
import type { ActiveConfig } from "./active-config.ts";
import type { Closer } from "./closers.ts";
import type { AgentMetricName } from "./metrics/index.ts";

/** Everything that the steps of the start share. */
export interface AgentContext {
	/** The configuration at the start, for settings that a reload does not change. */
	readonly config: RuntimeConfig;
	/** The configuration after the last reload, for all other settings. */
	readonly active: ActiveConfig;
	readonly nodeId: string;
	/** The agent's own tokens. Read them at each use, because they change. */
	readonly tokens: AgentTokens;
	readonly clock: Clock;
	readonly random: Random;
	/** The programs that use this agent. Undefined with `-compat`. */
	readonly consumers: ConsumerLog | undefined;
	readonly metrics: Metrics<AgentMetricName>;
	/** Decides when requests of clients and other agents run. */
	readonly queue: FairQueue;
	readonly logger: Logger;
	/** Resolves if the agent has to stop, also during its start. */
	readonly stopping: Promise<void> | undefined;
	/** Each step adds functions that close what it has opened. They are called in reverse order. */
	readonly opened: Closer[];
}
