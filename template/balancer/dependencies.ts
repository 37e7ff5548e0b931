import type { Client } from "../../client/index.ts";
import type { Activity, Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";

/** The things that disco-template gives to a balancer. */
export interface BalancerDependencies {
	/** Fails instead of returning lists that are empty because of the token. */
	readonly client: Client;
	readonly clock: Clock;
	/** Learns of every event after which the polling loops have work. */
	readonly activity: Activity;
	readonly random: Random;
	readonly log: Logger;
	readonly waitMs: number;
	/** Only reads, and neither changes HAProxy nor orders certificates (`-dry`, or no `exec`). */
	readonly passive: boolean;
	/** The variables of HAProxy or nginx. */
	readonly environment: Readonly<Record<string, string>>;
	/** Called when a file in the directory of partials has changed. */
	readonly onPartials: () => void;
	/** Called when the proxy has started with its file, or has read it again. */
	readonly onLoaded: (file: string) => void;
}

/** The dependencies of the balancer's parts. The signal is aborted when the balancer closes. */
export type PartDependencies = BalancerDependencies & { readonly signal: AbortSignal };
