import type { ServiceEntry } from "./catalog.ts";

/** An element of `/v1/disco/instances`: the response of `/v1/health/service/NAME?starting` for one of the services. */
export interface ServiceInstances {
	readonly Service: string;
	/** The `X-Consul-Index` of that response, for a blocking query that waits for the next change. */
	readonly Index: number;
	/** Set if instances were omitted because the token may not read them. */
	readonly Filtered?: true;
	readonly Instances: readonly ServiceEntry[];
}

/** A service in the response of `/v1/disco/service-changes`. */
export interface ChangedService {
	readonly Service: string;
	/** The index of the last change to its instances, their nodes or their checks. */
	readonly Index: number;
	/** Whether any instance defines a route, which means that it has one of the `routeMetaKeys` in its metadata. */
	readonly HasRoutes: boolean;
	/** Whether any instance has tags. */
	readonly HasTags: boolean;
}

/** The response of `/v1/disco/service-changes`. */
export interface ServiceChanges {
	/**
	 * Whether the list is complete, which means that it includes unchanged services. If so, a service that is not listed
	 * has no instances.
	 */
	readonly IsWhole: boolean;
	readonly Services: readonly ChangedService[];
}
