import type { Activity, Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { ToolLog } from "../datacenter/index.ts";
import type { AgentTokens } from "../local/index.ts";
import type { AgentMetricName } from "../metrics/index.ts";
import type { FairQueue } from "../util/fair-queue/index.ts";
import type { ActiveConfig } from "./active-config.ts";
import type { Closer } from "./closers.ts";

/** The context that all startup steps share. */
export interface AgentContext {
	/** The configuration at startup. Use it for settings that a reload does not change. */
	readonly config: RuntimeConfig;
	/** The configuration after the most recent reload. Use it for all other settings. */
	readonly active: ActiveConfig;
	readonly nodeId: string;
	/** The agent's own tokens. Read them on every use, because they can change. */
	readonly tokens: AgentTokens;
	readonly clock: Clock;
	/**
	 * Wakes the agent's chores. Its events are a change of the state, of a member, of the leadership, of a tool or of the
	 * configuration, and a warning in the log.
	 */
	readonly activity: Activity;
	readonly random: Random;
	/** Records which programs use this agent. Undefined with `-compat`. */
	readonly toolLog: ToolLog | undefined;
	readonly metrics: Metrics<AgentMetricName>;
	/** Schedules the requests from clients and other agents. */
	readonly queue: FairQueue;
	readonly logger: Logger;
	/** Resolves when the agent has to stop, which can also happen during startup. */
	readonly stopping: Promise<void> | undefined;
	/** Each step adds functions that close what it has opened. They are called in reverse order. */
	readonly opened: Closer[];
}
