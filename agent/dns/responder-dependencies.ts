import type { Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { DnsConfig } from "../config/index.ts";
import type { ConsumerLog } from "../datacenter/index.ts";
import type { GuardedEndpoints } from "../endpoints/index.ts";
import type { ReportLeftOut } from "./left-out.ts";
import type { PreparedQueries } from "./prepared-queries.ts";

/** The parts that are needed to answer questions. `server.ts` adds the sockets. */
export interface ResponderDependencies {
	readonly endpoints: GuardedEndpoints;
	/** If absent, prepared queries are not supported and their names do not exist. */
	readonly queries?: PreparedQueries;
	/** Called for every question, so that a reload takes effect immediately. */
	readonly options: () => DnsConfig;
	readonly datacenter: string;
	/** The token for lookups, which is the agent's default token; empty for the anonymous one. */
	readonly token?: () => string;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** Whether names have only the meanings that they have in Consul 1.14 (`-compat`). */
	readonly compat?: boolean;
	/** Records which clients look up which names. */
	readonly consumers?: ConsumerLog;
	readonly onLeftOut?: ReportLeftOut;
}
