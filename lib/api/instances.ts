import type { ServiceEntry } from "./catalog.ts";

/** An element of `/v1/disco/instances`: the response of `/v1/health/service/NAME` for one of the services. */
export interface ServiceInstances {
	readonly Service: string;
	/** The `X-Consul-Index` of that response, for a blocking query that waits for the next change. */
	readonly Index: number;
	/** Set if instances were omitted because the token may not read them. */
	readonly Filtered?: true;
	readonly Instances: readonly ServiceEntry[];
}

/** A service that has instances. */
export interface ChangedService {
	readonly Service: string;
	/** The index of the last change to its instances, their nodes or their checks. */
	readonly Index: number;
	/** Whether any instance has one of the `routeMetaKeys` in its metadata. */
	readonly HasRoutes: boolean;
	readonly HasTags: boolean;
}

/** The response of `/v1/disco/service-changes`. */
export interface ServiceChanges {
	/** Whether unchanged services are listed too. If so, a service that is not listed has no instances. */
	readonly IsWhole: boolean;
	readonly Services: readonly ChangedService[];
}
