import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { CrashLoops } from "../docker/crash-loops.ts";
import type { Crashes } from "../docker/crashes.ts";

const refusalsMax = 10_000;

/** The state of a running registrator, for `-http` and for the agent. */
export interface SyncStatus {
	/** Whether Docker's event stream is open. */
	dockerConnected: boolean;
	/** Whether Docker's containers have been listed at least once. */
	dockerListed: boolean;
	/** Why Docker cannot be followed; undefined after each successful listing. */
	dockerProblem: string | undefined;
	registryReachable: boolean;
	/** Why the registry has refused the last registration of a service, by its ID. */
	readonly refusals: BoundedMap<string, string>;
	/** Absent until containers are followed, and with `-compat`. */
	crashLoops?: CrashLoops;
	crashes?: Crashes;
	readonly counts: Record<CountName, number>;
}

/** Descriptions of the counters, which count since the program's start. */
export const countNames = {
	dockerEvents: "Docker events received",
	dockerConnections: "Times that Docker's event stream was opened",
	dockerListings: "Listings of Docker's containers",
	registryListings: "Listings of the registry",
	registrations: "Services written to the registry",
	deregistrations: "Services removed from the registry",
	conditions: "Conditions (draining, health) written to the registry",
	writeFailures: "Writes that the registry refused or did not answer",
} as const;

export type CountName = keyof typeof countNames;

export function createStatus(): SyncStatus {
	return {
		dockerConnected: false,
		dockerListed: false,
		dockerProblem: undefined,
		registryReachable: false,
		refusals: new BoundedMap({ entriesMax: refusalsMax }),
		counts: {
			dockerEvents: 0,
			dockerConnections: 0,
			dockerListings: 0,
			registryListings: 0,
			registrations: 0,
			deregistrations: 0,
			conditions: 0,
			writeFailures: 0,
		},
	};
}
