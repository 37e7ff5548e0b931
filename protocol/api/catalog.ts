export type CheckStatus = "passing" | "warning" | "critical";

/** The weights of an instance in load balancing and SRV records, depending on its health. */
export interface ServiceWeights {
	readonly Passing: number;
	readonly Warning: number;
}

export interface ServiceAddress {
	readonly Address: string;
	readonly Port: number;
}

/** One of several ports of a service. */
export interface ServicePort {
	readonly Name: string;
	readonly Port: number;
	/** True for exactly one port, which is also the service's `Port`. */
	readonly Default: boolean;
}

/** Where a node or service runs. */
export interface Locality {
	readonly Region: string;
	readonly Zone?: string;
}

/** Consul's service mesh fields. A registration can contain them, but they have no effect in disco. */
interface MeshFields {
	readonly Kind?: string;
	readonly Proxy?: Readonly<Record<string, unknown>>;
	readonly Connect?: Readonly<Record<string, unknown>>;
}

/** A node in `/v1/catalog/nodes` and in health responses. */
export interface NodeRecord {
	readonly ID: string;
	readonly Node: string;
	readonly Address: string;
	readonly Datacenter: string;
	readonly TaggedAddresses: Readonly<Record<string, string>> | null;
	readonly Meta: Readonly<Record<string, string>> | null;
	readonly Locality?: Locality;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** A service instance in health responses and `/v1/catalog/node`. */
export interface ServiceRecord extends MeshFields {
	readonly ID: string;
	readonly Service: string;
	readonly Tags: readonly string[];
	readonly Address: string;
	readonly TaggedAddresses?: Readonly<Record<string, ServiceAddress>>;
	readonly Meta: Readonly<Record<string, string>> | null;
	readonly Port: number;
	readonly Ports?: readonly ServicePort[];
	readonly SocketPath?: string;
	readonly Weights: ServiceWeights;
	readonly EnableTagOverride: boolean;
	readonly Locality?: Locality;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** The settings of a check, as the health endpoints report them. */
export interface CheckDefinition {
	readonly HTTP?: string;
	readonly TCP?: string;
	readonly TCPUseTLS?: boolean;
	readonly Interval?: string;
	readonly Timeout?: string;
	readonly [field: string]: unknown;
}

/** A check in the responses of the health and catalog endpoints. */
export interface HealthCheck {
	readonly Node: string;
	readonly CheckID: string;
	readonly Name: string;
	readonly Status: CheckStatus;
	readonly Notes: string;
	readonly Output: string;
	/** Empty for a node check. */
	readonly ServiceID: string;
	readonly ServiceName: string;
	readonly ServiceTags: readonly string[];
	readonly Type: string;
	readonly Interval: string;
	readonly Timeout: string;
	readonly ExposedPort: number;
	readonly Definition: CheckDefinition;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** An element of `/v1/health/service/NAME`. */
export interface ServiceEntry {
	readonly Node: NodeRecord;
	readonly Service: ServiceRecord;
	readonly Checks: readonly HealthCheck[];
}

/** An element of `/v1/catalog/service/NAME`. */
export interface CatalogServiceEntry {
	readonly ID: string;
	readonly Node: string;
	readonly Address: string;
	readonly Datacenter: string;
	readonly TaggedAddresses: Readonly<Record<string, string>> | null;
	readonly NodeMeta: Readonly<Record<string, string>> | null;
	readonly ServiceKind: string;
	readonly ServiceID: string;
	readonly ServiceName: string;
	readonly ServiceTags: readonly string[];
	readonly ServiceAddress: string;
	readonly ServiceTaggedAddresses?: Readonly<Record<string, ServiceAddress>>;
	readonly ServiceWeights: ServiceWeights;
	readonly ServiceMeta: Readonly<Record<string, string>>;
	readonly ServicePort: number;
	readonly ServicePorts?: readonly ServicePort[];
	readonly ServiceSocketPath: string;
	readonly ServiceEnableTagOverride: boolean;
	readonly ServiceLocality?: Locality;
	readonly ServiceProxy?: Readonly<Record<string, unknown>>;
	readonly ServiceConnect?: Readonly<Record<string, unknown>>;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** A service in the response of `/v1/agent/services`. */
export interface AgentService extends MeshFields {
	readonly ID: string;
	readonly Service: string;
	readonly Tags: readonly string[];
	readonly Meta: Readonly<Record<string, string>>;
	readonly Port: number;
	readonly Ports?: readonly ServicePort[];
	readonly Address: string;
	readonly SocketPath?: string;
	readonly TaggedAddresses?: Readonly<Record<string, ServiceAddress>>;
	readonly Weights: ServiceWeights;
	readonly EnableTagOverride: boolean;
	readonly Datacenter?: string;
	readonly Locality?: Locality;
}

/** A check in the response of `/v1/agent/checks`. */
export interface AgentCheck {
	readonly Node: string;
	readonly CheckID: string;
	readonly Name: string;
	readonly Status: CheckStatus;
	readonly Notes: string;
	readonly Output: string;
	readonly ServiceID: string;
	readonly ServiceName: string;
	readonly ServiceTags: readonly string[];
	readonly Type: string;
	readonly Interval: string;
	readonly Timeout: string;
	readonly Definition: CheckDefinition;
}

/** The numbers that the API uses for the gossip status of a member. */
export const memberStatus = { alive: 1, leaving: 2, left: 3, failed: 4 } as const;

/** An element of `/v1/agent/members`. `Status`: 1 alive, 2 leaving, 3 left, 4 failed. */
export interface AgentMember {
	readonly Name: string;
	readonly Addr: string;
	readonly Port: number;
	readonly Tags: Readonly<Record<string, string>>;
	readonly Status: number;
	readonly ProtocolMin: number;
	readonly ProtocolMax: number;
	readonly ProtocolCur: number;
	readonly DelegateMin: number;
	readonly DelegateMax: number;
	readonly DelegateCur: number;
}
