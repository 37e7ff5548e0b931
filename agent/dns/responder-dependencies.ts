import type { Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { DnsConfig } from "../config/index.ts";
import type { ToolLog } from "../datacenter/index.ts";
import type { GuardedEndpoints } from "../endpoints/index.ts";
import type { ReportLeftOut } from "./left-out.ts";
import type { PreparedQueries } from "./prepared-queries.ts";

/** The dependencies for answering questions. `server.ts` adds the sockets. */
export interface ResponderDependencies {
	readonly endpoints: GuardedEndpoints;
	/** If absent, prepared queries are not supported and their names do not exist. */
	readonly queries?: PreparedQueries;
	/** Called for every question, so that a reload takes effect immediately. */
	readonly options: () => DnsConfig;
	readonly datacenter: string;
	/** Returns the token for lookups, which is the agent's default token. An empty string means the anonymous token. */
	readonly token?: () => string;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** Whether names are interpreted strictly as in Consul 1.14 (`-compat`). */
	readonly compat?: boolean;
	/** Records which clients look up which names. */
	readonly toolLog?: ToolLog;
	/** Called for each instance or node that has to be left out of an answer, with the reason. */
	readonly onLeftOut?: ReportLeftOut;
}
