import {
	bool,
	type Infer,
	i64,
	list,
	membersOf,
	nullable,
	omitEmpty,
	recordOf,
	string,
	struct,
} from "../../../lib/msgpack/index.ts";
import {
	catalogServiceMsgpack,
	checkMsgpack,
	localityMsgpack,
	nodeMsgpack,
	serviceMsgpack,
} from "../../structs/index.ts";
import { empty, queryMeta, queryOptions, querySource, raftIndex } from "./common.ts";

// The MessagePack codecs for the RPC messages about the catalog and health. Names follow Consul's structs, in which
// "indexed" marks a reply that carries query metadata such as the index.

const stringMap = recordOf(string);

export const checkServiceNode = struct({
	Node: nullable(nodeMsgpack),
	Service: nullable(serviceMsgpack),
	Checks: list(checkMsgpack),
});
export type WireCheckServiceNode = Infer<typeof checkServiceNode>;

const nodeInfo = struct({
	ID: string,
	Node: string,
	Partition: string,
	PeerName: string,
	Address: string,
	TaggedAddresses: stringMap,
	Meta: stringMap,
	Services: list(serviceMsgpack),
	Checks: list(checkMsgpack),
	Locality: localityMsgpack,
});

export const registerRequest = struct({
	Datacenter: string,
	ID: string,
	Node: string,
	Address: string,
	TaggedAddresses: stringMap,
	NodeMeta: stringMap,
	Service: nullable(serviceMsgpack),
	Check: nullable(checkMsgpack),
	Checks: list(checkMsgpack),
	SkipNodeUpdate: bool,
	PeerName: string,
	Token: string,
	...raftIndex,
	Locality: localityMsgpack,
});

export const deregisterRequest = struct({
	Datacenter: string,
	Node: string,
	ServiceID: string,
	CheckID: string,
	PeerName: string,
	Token: string,
});

export const dcSpecificRequest = struct({
	Datacenter: string,
	NodeMetaFilters: stringMap,
	Source: querySource,
	PeerName: string,
	...queryOptions,
});

export const serviceSpecificRequest = struct({
	Datacenter: string,
	PeerName: string,
	NodeMetaFilters: stringMap,
	ServiceName: string,
	ServiceKind: string,
	ServiceTag: string,
	ServiceTags: list(string),
	ServiceAddress: string,
	TagFilter: bool,
	Source: querySource,
	Connect: bool,
	Ingress: bool,
	MergeCentralConfig: bool,
	...queryOptions,
	/** Exists only in disco. If set, the caller applies `Filter` to the reply, so the server does not have to. */
	CallerFilters: omitEmpty(bool),
});

export const nodeSpecificRequest = struct({
	Datacenter: string,
	Node: string,
	PeerName: string,
	MergeCentralConfig: bool,
	...queryOptions,
});

export const checksInStateRequest = struct({
	Datacenter: string,
	NodeMetaFilters: stringMap,
	State: string,
	Source: querySource,
	PeerName: string,
	...queryOptions,
});

export const indexedNodes = struct({ Nodes: list(nodeMsgpack), ...queryMeta });
export const indexedServices = struct({ Services: membersOf(list(string)), ...queryMeta });
export const indexedServiceNodes = struct({ ServiceNodes: list(catalogServiceMsgpack), ...queryMeta });
export const indexedNodeServices = struct({
	NodeServices: nullable(struct({ Node: nullable(nodeMsgpack), Services: recordOf(serviceMsgpack) })),
	...queryMeta,
});
/** Like `indexedNodeServices`, with the services as an ordered list; `Node` is null for an unknown node. */
export const indexedNodeServiceList = struct({
	NodeServices: struct({ Node: nullable(nodeMsgpack), Services: list(serviceMsgpack) }),
	...queryMeta,
});
export const indexedHealthChecks = struct({ HealthChecks: list(checkMsgpack), ...queryMeta });
export const indexedCheckServiceNodes = struct({ Nodes: list(checkServiceNode), ...queryMeta });
/** `ImportedNodes` (from peers) and `Gateways` are always empty. */
export const indexedServiceDump = struct({
	Nodes: list(checkServiceNode),
	ImportedNodes: list(checkServiceNode),
	Gateways: list(struct({})),
	...queryMeta,
});
export const indexedNodeDump = struct({ ImportedDump: list(nodeInfo), Dump: list(nodeInfo), ...queryMeta });

/** Requests the summaries of all services or nodes. `Known` is the version of the list that the caller already has. */
export const summariesRequest = struct({ Datacenter: string, Known: string, ...queryOptions });
/**
 * The changes since version `Base`, or the whole list if `Base` is empty. `Items` are summaries in JSON, and `Removed`
 * are names.
 */
export const summariesResponse = struct({
	Version: string,
	Base: string,
	Items: list(string),
	Removed: list(string),
	...queryMeta,
});

export const serviceChangesRequest = struct({ Datacenter: string, Since: i64, ...queryOptions });
export const serviceChangesResponse = struct({
	IsWhole: bool,
	Services: list(struct({ Service: string, Index: i64, HasRoutes: bool, HasTags: bool })),
	...queryMeta,
});

const healthCount = struct({ Name: string, Total: i64, Passing: i64, Warning: i64, Critical: i64 });
export type WireHealthCount = Infer<typeof healthCount>;

/** Consul's reply has no query metadata. Disco adds it anyway, which is safe because Consul's clients ignore it. */
export const catalogOverview = struct({
	Nodes: list(healthCount),
	Services: list(healthCount),
	Checks: list(healthCount),
	...queryMeta,
});
export type WireNodeInfo = Infer<typeof nodeInfo>;

/** The services behind a service mesh gateway. The list is always empty, because disco has no service mesh. */
export const indexedGatewayServices = struct({ Services: list(empty), ...queryMeta });
