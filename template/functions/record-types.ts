/**
 * The Go types of the records in `dependencies/records.ts`. Their fields are in the same order as in consul-template,
 * because they are printed in that order.
 */
import { formatDuration } from "../../lib/duration.ts";
import { type HealthCheckRecord, worstStatus } from "../dependencies/index.ts";
import {
	boolType,
	type GoType,
	goMethod,
	int64Type,
	intType,
	mapOf,
	namedType,
	pointerTo,
	sliceOf,
	stringType,
	structType,
	uint64Type,
} from "../gotmpl/index.ts";

const stringMapType = mapOf(stringType, stringType);

/** A list of tags with the method `Contains`. */
export const serviceTagsType = namedType("dependency.ServiceTags", sliceOf(stringType), {
	Contains: goMethod("func(string) bool", (tags: readonly string[], tag: string) => (tags ?? []).includes(tag)),
});

const keyPairType = structType("dependency.KeyPair", {
	Path: stringType,
	Key: stringType,
	Value: stringType,
	CreateIndex: uint64Type,
	ModifyIndex: uint64Type,
	LockIndex: uint64Type,
	Flags: uint64Type,
	Session: stringType,
});

const catalogSnippetType = structType("dependency.CatalogSnippet", {
	Name: stringType,
	Tags: serviceTagsType,
});

const nodeType = structType("dependency.Node", {
	ID: stringType,
	Node: stringType,
	Address: stringType,
	Datacenter: stringType,
	TaggedAddresses: stringMapType,
	Meta: stringMapType,
});

const nodeServiceType = structType("dependency.CatalogNodeService", {
	ID: stringType,
	Service: stringType,
	Tags: serviceTagsType,
	Meta: stringMapType,
	Port: intType,
	Address: stringType,
	EnableTagOverride: boolType,
});

export const catalogNodeType = structType("dependency.CatalogNode", {
	Node: pointerTo(nodeType),
	Services: sliceOf(pointerTo(nodeServiceType)),
});

/** Formats a duration in nanoseconds as Go does, such as `10s`. */
const formatNanoseconds = (nanoseconds: number) => formatDuration(Number(nanoseconds ?? 0) / 1e6);
const durationStringMethod = goMethod("func() string", formatNanoseconds);
const durationType = namedType("time.Duration", int64Type, { String: durationStringMethod });
const readableDurationType = namedType("api.ReadableDuration", int64Type, {
	String: durationStringMethod,
	MarshalJSON: goMethod("func() string", (nanoseconds: number) => JSON.stringify(formatNanoseconds(nanoseconds))),
});

const checkDefinitionType = structType("api.HealthCheckDefinition", {
	HTTP: stringType,
	Header: mapOf(stringType, sliceOf(stringType)),
	Method: stringType,
	Body: stringType,
	TLSServerName: stringType,
	TLSSkipVerify: boolType,
	TCP: stringType,
	TCPUseTLS: boolType,
	UDP: stringType,
	GRPC: stringType,
	OSService: stringType,
	GRPCUseTLS: boolType,
	IntervalDuration: durationType,
	TimeoutDuration: durationType,
	DeregisterCriticalServiceAfterDuration: durationType,
	SessionName: stringType,
	Interval: readableDurationType,
	Timeout: readableDurationType,
	DeregisterCriticalServiceAfter: readableDurationType,
});

const healthCheckType = structType("api.HealthCheck", {
	Node: stringType,
	CheckID: stringType,
	Name: stringType,
	Status: stringType,
	Notes: stringType,
	Output: stringType,
	ServiceID: stringType,
	ServiceName: stringType,
	ServiceTags: sliceOf(stringType),
	Type: stringType,
	Namespace: stringType,
	Partition: stringType,
	ExposedPort: intType,
	PeerName: stringType,
	Definition: checkDefinitionType,
	CreateIndex: uint64Type,
	ModifyIndex: uint64Type,
});

/**
 * The members that `toJSON` writes, in order, for structs whose JSON is not simply their list of fields. A name that
 * ends in `?` is left out if its value is empty.
 */
export const jsonMembers: ReadonlyMap<GoType, readonly string[]> = new Map([
	[
		healthCheckType,
		[...healthCheckType.fields.keys()].map((name) =>
			["Namespace", "Partition", "PeerName"].includes(name) ? `${name}?` : name,
		),
	],
	[
		checkDefinitionType,
		[
			...["Interval", "Timeout", "DeregisterCriticalServiceAfter"],
			...["HTTP", "Header", "Method", "Body", "TLSServerName", "TLSSkipVerify", "TCP", "TCPUseTLS", "UDP", "GRPC"],
			...["OSService", "GRPCUseTLS", "SessionName?"],
		],
	],
]);

const healthServiceType = structType("dependency.HealthService", {
	Node: stringType,
	NodeID: stringType,
	NodeAddress: stringType,
	NodeTaggedAddresses: stringMapType,
	NodeMeta: stringMapType,
	ServiceMeta: stringMapType,
	Address: stringType,
	ServiceTaggedAddresses: mapOf(stringType, structType("api.ServiceAddress", { Address: stringType, Port: intType })),
	ID: stringType,
	Name: stringType,
	Tags: serviceTagsType,
	Checks: namedType("api.HealthChecks", sliceOf(pointerTo(healthCheckType)), {
		AggregatedStatus: goMethod("func() string", (checks: readonly HealthCheckRecord[]) => worstStatus(checks ?? [])),
	}),
	Status: stringType,
	Port: intType,
	Weights: structType("api.AgentWeights", { Passing: intType, Warning: intType }),
});

/** The types that function signatures refer to, keyed by name. */
export const recordTypes = {
	"dependency.KeyPair": keyPairType,
	"dependency.CatalogSnippet": catalogSnippetType,
	"dependency.Node": nodeType,
	"dependency.HealthService": healthServiceType,
};
