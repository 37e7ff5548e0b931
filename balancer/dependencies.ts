import type { Client } from "../client/index.ts";
import type { Activity, Clock, Random } from "../lib/env/index.ts";
import type { Logger } from "../lib/log/index.ts";

/** The dependencies that disco-template injects into a balancer. */
export interface BalancerDependencies {
	/**
	 * The client for the agent. If the token lacks permission to read a list, it fails instead of returning an empty
	 * list.
	 */
	readonly client: Client;
	readonly clock: Clock;
	/** Notified of every event that gives the polling loops work to do. */
	readonly activity: Activity;
	readonly random: Random;
	readonly log: Logger;
	/** The maximum duration of a blocking query. */
	readonly waitMs: number;
	/**
	 * Whether the balancer only reads: it neither changes HAProxy nor orders certificates (with `-dry`, or without
	 * `exec`).
	 */
	readonly passive: boolean;
	/** The environment variables for HAProxy or nginx. */
	readonly environment: Readonly<Record<string, string>>;
	/** Called when a file in the partials directory has changed. */
	readonly onPartialsChanged: () => void;
	/** Called when the proxy has loaded its configuration file, at startup or on a reload. */
	readonly onLoaded: (file: string) => void;
}

/** The dependencies of the balancer's components. The signal is aborted when the balancer closes. */
export type ComponentDependencies = BalancerDependencies & { readonly signal: AbortSignal };
