import type { HealthState } from "./health.ts";

/** The body of `/v1/disco/search`: the best matches of each kind, best first. */
export interface SearchResults {
	readonly Services: readonly { readonly Name: string; readonly Status: HealthState }[];
	readonly Nodes: readonly { readonly Node: string; readonly Address: string; readonly Status: HealthState }[];
	/** Instances with a matching ID, name or address. `Address` includes the port, if any. */
	readonly Instances: readonly {
		readonly ID: string;
		readonly Service: string;
		readonly Node: string;
		readonly Address: string;
	}[];
	readonly Keys: readonly string[];
	readonly Sessions: readonly { readonly ID: string; readonly Name: string; readonly Node: string }[];
	readonly Queries: readonly { readonly ID: string; readonly Name: string }[];
}
