/**
 * The values that the API functions return to templates, with the field names of
 * test/conformance/template/FUNCTIONS.md.
 */

/** An element of the lists from `ls`, `tree`, `safeLs` and `safeTree`. */
export interface KeyPairRecord {
	readonly Path: string;
	/** The key without the prefix of the query. */
	readonly Key: string;
	readonly Value: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	readonly LockIndex: number;
	/** An unsigned 64-bit number. */
	readonly Flags: number | bigint;
	readonly Session: string;
}

/** An element of the list from `services`. */
export interface ServiceNameRecord {
	readonly Name: string;
	readonly Tags: readonly string[];
}

/** An element of the list from `nodes`. */
export interface CatalogNodeRecord {
	readonly ID: string;
	readonly Node: string;
	readonly Address: string;
	readonly Datacenter: string;
	readonly TaggedAddresses: Readonly<Record<string, string>> | undefined;
	readonly Meta: Readonly<Record<string, string>> | undefined;
}

/** The result of `node`. */
export interface NodeDetailRecord {
	/** Undefined if the node is unknown. */
	readonly Node: CatalogNodeRecord | undefined;
	readonly Services: readonly NodeServiceRecord[];
}

export interface NodeServiceRecord {
	readonly ID: string;
	readonly Service: string;
	readonly Tags: readonly string[];
	readonly Meta: Readonly<Record<string, string>> | undefined;
	readonly Port: number;
	readonly Address: string;
	readonly EnableTagOverride: boolean;
}

/** An element of the list from `service`. */
export interface ServiceInstanceRecord {
	readonly Node: string;
	readonly NodeID: string;
	readonly NodeAddress: string;
	readonly NodeTaggedAddresses: Readonly<Record<string, string>> | undefined;
	readonly NodeMeta: Readonly<Record<string, string>> | undefined;
	readonly ServiceMeta: Readonly<Record<string, string>> | undefined;
	/** The service's address; the node's address if the service has none. */
	readonly Address: string;
	readonly ServiceTaggedAddresses:
		| Readonly<Record<string, { readonly Address: string; readonly Port: number }>>
		| undefined;
	readonly ID: string;
	readonly Name: string;
	/** Tags in byte order. */
	readonly Tags: readonly string[];
	readonly Checks: readonly HealthCheckRecord[];
	/** The worst status of all checks. */
	readonly Status: ServiceStatus;
	readonly Port: number;
	readonly Weights: { readonly Passing: number; readonly Warning: number };
}

export type ServiceStatus = "passing" | "warning" | "critical" | "maintenance";

export interface HealthCheckRecord {
	readonly Node: string;
	readonly CheckID: string;
	readonly Name: string;
	readonly Status: string;
	readonly Notes: string;
	readonly Output: string;
	readonly ServiceID: string;
	readonly ServiceName: string;
	readonly ServiceTags: readonly string[];
	readonly Type: string;
	readonly Namespace: string;
	readonly Partition: string;
	readonly ExposedPort: number;
	readonly PeerName: string;
	readonly Definition: CheckDefinitionRecord;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/**
 * The fields of a check's definition that the agent returns. Durations are in nanoseconds, and each is available under
 * two names (`Interval` and `IntervalDuration`), as in Consul's Go client.
 */
export interface CheckDefinitionRecord {
	readonly HTTP: string;
	readonly Header: Readonly<Record<string, readonly string[]>> | undefined;
	readonly Method: string;
	readonly Body: string;
	readonly TLSServerName: string;
	readonly TLSSkipVerify: boolean;
	readonly TCP: string;
	readonly TCPUseTLS: boolean;
	readonly UDP: string;
	readonly GRPC: string;
	readonly OSService: string;
	readonly GRPCUseTLS: boolean;
	readonly SessionName: string;
	readonly IntervalDuration: number;
	readonly TimeoutDuration: number;
	readonly DeregisterCriticalServiceAfterDuration: number;
	readonly Interval: number;
	readonly Timeout: number;
	readonly DeregisterCriticalServiceAfter: number;
}
