import type { HealthCheck, NodeRecord, ServiceRecord } from "./catalog.ts";
import type { HealthState } from "./health.ts";

/** An element of `/v1/internal/ui/services`. The fields about the service mesh are always empty. */
export interface ServiceSummary {
	/** Absent for ordinary services. */
	readonly Kind?: string;
	readonly Name: string;
	readonly Datacenter: string;
	readonly Tags: readonly string[] | null;
	/** The node of each instance, so a node can appear several times. */
	readonly Nodes: readonly string[];
	/** Values of `external-source` in the instances' metadata. */
	readonly ExternalSources: readonly string[] | null;
	readonly InstanceCount: number;
	/** The checks of the instances and of their nodes. A node's check counts once. */
	readonly ChecksPassing: number;
	readonly ChecksWarning: number;
	readonly ChecksCritical: number;
	readonly GatewayConfig: Readonly<Record<string, never>>;
	readonly TransparentProxy: boolean;
	readonly ConnectNative: boolean;
	readonly ConnectedWithProxy: boolean;
	readonly ConnectedWithGateway: boolean;
}

/** An element of `/v1/internal/ui/services?brief`, which Consul does not support. */
export interface BriefServiceSummary
	extends Pick<
		ServiceSummary,
		| "Kind"
		| "Name"
		| "Tags"
		| "ExternalSources"
		| "InstanceCount"
		| "ChecksPassing"
		| "ChecksWarning"
		| "ChecksCritical"
	> {
	/**
	 * `critical` if more instances are down than up, `warning` if some are down, otherwise `passing`. `maintenance` and
	 * `none` (no checks) mean that all instances are in that state.
	 */
	readonly Status: HealthState;
	/** When a status last changed, or something was added or removed. Absent if that is not known. */
	readonly ChangedAt?: string;
	/** Why the worst check fails, on one line. Empty if all checks pass. */
	readonly Reason: string;
	/** Number of distinct nodes. */
	readonly NodeCount: number;
	/**
	 * Each instance is counted in one of these fields, by the worst status of its own checks and its node's checks. An
	 * instance without checks of its own counts as unchecked while its node is healthy.
	 */
	readonly InstancesPassing: number;
	readonly InstancesWarning: number;
	readonly InstancesCritical: number;
	readonly InstancesMaintenance: number;
	readonly InstancesUnchecked: number;
	/** How many of the critical instances only lack a first result. Absent if none does. */
	readonly InstancesStarting?: number;
	/** Set if any instance declares a route in its metadata. */
	readonly HasRoutes?: true;
	/**
	 * The machines of the healthy instances, if all of these are unpublished containers without a route, and if there
	 * are at most 100 machines. Older servers do not report this.
	 */
	readonly OnlyOn?: readonly string[];
}

/** An element of `/v1/internal/ui/nodes?brief`, which Consul does not support. */
export interface BriefNodeSummary extends Pick<NodeRecord, "ID" | "Node" | "Address" | "Meta"> {
	/** The worst status of the node's own checks, excluding its services' checks. */
	readonly Status: HealthState;
	/** Set if `Status` is critical only because a check has no result yet. */
	readonly Starting?: true;
	/** When a status last changed, or something was added or removed. Absent if that is not known. */
	readonly ChangedAt?: string;
	/** Why the node is in maintenance, or else why its worst check fails, on one line. Empty if all of them pass. */
	readonly Reason: string;
	readonly ServiceCount: number;
	/** Number of instances that are down because of their own checks or the node's. Those in maintenance do not count. */
	readonly ServicesCritical: number;
}

/** An element of `/v1/internal/ui/nodes`: a node with its services and all its checks. */
export interface NodeSummary extends Pick<NodeRecord, "ID" | "Node" | "Address" | "TaggedAddresses" | "Meta"> {
	readonly Services: readonly (Omit<ServiceRecord, "Tags"> & { readonly Tags: readonly string[] | null })[];
	readonly Checks: readonly (Omit<HealthCheck, "ServiceTags"> & { readonly ServiceTags: readonly string[] | null })[];
}

/** Counts nodes, instances or checks by their health. */
export interface HealthSummary {
	/** Absent in the summary of all nodes. */
	readonly Name?: string;
	readonly Total: number;
	readonly Passing: number;
	readonly Warning: number;
	readonly Critical: number;
}

/** The response of `/v1/internal/ui/catalog-overview`. */
export interface CatalogOverview {
	/** A single summary that covers all nodes. */
	readonly Nodes: readonly HealthSummary[];
	/** One summary per service. It counts the instances by their own checks only. */
	readonly Services: readonly HealthSummary[];
	/** One summary per check name. */
	readonly Checks: readonly HealthSummary[];
}
