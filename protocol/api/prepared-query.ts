import type { ServiceEntry } from "./catalog.ts";

/** A stored query for a service, which can fail over to other datacenters. */
export interface PreparedQuery {
	readonly ID?: string;
	readonly Name?: string;
	readonly Session?: string;
	readonly Token?: string;
	readonly Service: {
		readonly Service: string;
		/**
		 * Other datacenters to query if this one has no healthy instance. `Targets` cannot be combined with the other
		 * fields.
		 */
		readonly Failover?: {
			readonly NearestN?: number;
			readonly Datacenters?: readonly string[];
			readonly Targets?: readonly { readonly Datacenter: string }[];
		};
		readonly OnlyPassing?: boolean;
		readonly Near?: string;
		readonly Tags?: readonly string[];
		readonly NodeMeta?: Readonly<Record<string, string>>;
		readonly ServiceMeta?: Readonly<Record<string, string>>;
	};
	readonly DNS?: { readonly TTL?: string };
	readonly Template?: { readonly Type: string; readonly Regexp?: string; readonly RemoveEmptyTags?: boolean };
}

/** The result of executing a prepared query. */
export interface PreparedQueryAnswer {
	readonly Service: string;
	readonly Nodes: readonly ServiceEntry[];
	readonly DNS: { readonly TTL: string };
	readonly Datacenter: string;
	/** The number of datacenters that were tried without success before `Datacenter` returned this result. */
	readonly Failovers: number;
}

/** The query that would be executed for a name, with its template filled in. */
export interface PreparedQueryExplanation {
	readonly Query: PreparedQuery;
}
