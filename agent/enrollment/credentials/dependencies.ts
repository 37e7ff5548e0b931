import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { Endpoints } from "../../endpoints/index.ts";
import type { Cluster, StateEngine } from "../../leader/index.ts";

/** The part of a running agent that its credentials need. */
export interface EnrolledAgent {
	/** The configuration at startup. */
	readonly config: RuntimeConfig;
	/** Returns the configuration after the most recent reload, which includes the current identity. */
	readonly active: { current(): { readonly config: RuntimeConfig } };
	readonly clock: Clock;
	readonly logger: Logger;
	/** Collects the functions that close what has been opened. */
	readonly opened: (() => Promise<void> | void)[];
}

/** A configuration that can be read again, so that a new identity takes effect. */
export type ReloadableConfig = EnrolledAgent["active"] & { reload(): Promise<void> };

/** The part of a running server that secures a cluster and issues its management tokens. */
export interface EnrollingServer {
	readonly engine: StateEngine;
	readonly cluster: Cluster;
	readonly endpoints: Pick<Endpoints, "acl">;
	readonly datacenters: { names(): readonly string[] };
	/** Creates a token with full permissions, unless it already exists. */
	addManagementToken(secretId: string): Promise<void>;
}
