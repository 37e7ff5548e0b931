import protobuf from "protobufjs/light.js";
import {
	addressProtobuf,
	checkProtobuf,
	definitionProtobuf,
	nodeProtobuf,
	serviceProtobuf,
	weightsProtobuf,
} from "../../structs/index.ts";

/**
 * The fields of a message, each as `name: "type number"`. Put `repeated` before the type for a list, or `map` for a map
 * with string keys.
 */
type Fields = Readonly<Record<string, string>>;

/**
 * The messages of Consul's subscription service (1.14). Names, types and numbers match Consul's descriptors. Fields for
 * the service mesh, partitions and other topics are omitted.
 */
const definitions: Readonly<Record<string, Fields>> = {
	NamedSubject: { Key: "string 1", Namespace: "string 2", Partition: "string 3", PeerName: "string 4" },
	SubscribeRequest: {
		Topic: "uint32 1",
		/**
		 * `Key`, `Namespace`, `Partition` and `PeerName` are sent by clients before 1.14, which do not support subjects.
		 */
		Key: "string 2",
		Token: "string 3",
		Index: "uint64 4",
		Datacenter: "string 5",
		Namespace: "string 6",
		Partition: "string 7",
		PeerName: "string 8",
		WildcardSubject: "bool 9",
		NamedSubject: "NamedSubject 10",
	},
	Event: {
		Index: "uint64 1",
		EndOfSnapshot: "bool 2",
		NewSnapshotToFollow: "bool 3",
		EventBatch: "EventBatch 4",
		ServiceHealth: "ServiceHealthUpdate 10",
	},
	EventBatch: { Events: "repeated Event 1" },
	/** An `Event` with a batch whose events are already encoded. Its bytes are the same as those of `Event`. */
	EncodedBatchEvent: { Index: "uint64 1", EventBatch: "EncodedBatch 4" },
	EncodedBatch: { Events: "repeated bytes 1" },
	ServiceHealthUpdate: { Op: "uint32 1", CheckServiceNode: "CheckServiceNode 2" },
	CheckServiceNode: { Node: "Node 1", Service: "NodeService 2", Checks: "repeated HealthCheck 3" },
	Node: nodeProtobuf.message,
	NodeService: serviceProtobuf.message,
	ServiceAddress: addressProtobuf.message,
	Weights: weightsProtobuf.message,
	HealthCheck: checkProtobuf.message,
	HealthCheckDefinition: definitionProtobuf.message,
	HeaderValue: { Value: "repeated string 1" },
	RaftIndex: { CreateIndex: "uint64 1", ModifyIndex: "uint64 2" },
	Duration: { seconds: "int64 1", nanos: "int32 2" },
};

const root = protobuf.Root.fromJSON({
	nested: Object.fromEntries(
		Object.entries(definitions).map(([name, fields]) => [
			name,
			{
				fields: Object.fromEntries(Object.entries(fields).map(([field, text]) => [field, parseField(text)])),
			},
		]),
	),
});

function parseField(text: string) {
	const [id = "", type = "", rule] = text.split(" ").reverse();
	if (rule === "map") return { keyType: "string", type, id: Number(id) };
	return { type, id: Number(id), ...(rule === undefined ? {} : { rule }) };
}

const requestType = root.lookupType("SubscribeRequest");
const eventType = root.lookupType("Event");
const encodedBatchEventType = root.lookupType("EncodedBatchEvent");

export const topics = { serviceHealth: 1, serviceHealthConnect: 2 } as const;
/** The topics for config entries: meshes, resolvers, gateways, intentions, defaults. */
export const configEntryTopics: readonly number[] = [3, 4, 5, 6, 8];
export const catalogOps = { register: 0, deregister: 1 } as const;

/** A client's request for a subscription. */
export interface SubscribeRequest {
	readonly topic: number;
	/** Undefined if the client subscribes to everything in the topic. */
	readonly key: string | undefined;
	readonly token: string;
	/** The index of the subscriber's current view; 0 if it has none. */
	readonly index: number;
	/** Empty for the server's own datacenter. */
	readonly datacenter: string;
	readonly peerName: string;
}

/** Fails with a `RangeError` or an `Error` of protobufjs if the bytes are not a valid request. */
export function decodeSubscribeRequest(encoded: Uint8Array): SubscribeRequest {
	const decoded = requestType.toObject(requestType.decode(encoded), { longs: Number, defaults: true });
	const { Topic, Token, Index, Datacenter, NamedSubject: named } = decoded;
	return {
		topic: Topic,
		key: decoded["WildcardSubject"] === true ? undefined : (named?.Key ?? decoded["Key"]),
		token: Token,
		index: Index,
		datacenter: Datacenter,
		peerName: named?.PeerName ?? decoded["PeerName"],
	};
}

/** Encodes a request. Only tests need this, to act as clients of the service. */
export function encodeSubscribeRequest(request: Partial<SubscribeRequest>): Uint8Array {
	const { topic = topics.serviceHealth, key, token = "", index = 0, datacenter = "", peerName = "" } = request;
	const Subject = key === undefined ? { WildcardSubject: true } : { NamedSubject: { Key: key, PeerName: peerName } };
	const fields = { Topic: topic, Token: token, Index: index, Datacenter: datacenter, ...Subject };
	return requestType.encode(fields).finish();
}

/** Encodes an event from the fields of the `Event` message. Missing fields are zero. */
export function encodeEvent(event: Readonly<Record<string, unknown>>): Uint8Array {
	return eventType.encode(event).finish();
}

/** Combines events that `encodeEvent` has encoded into one event. */
export function encodeBatch(index: number, events: readonly Uint8Array[]): Uint8Array {
	return encodedBatchEventType.encode({ Index: index, EventBatch: { Events: events } }).finish();
}

/** Returns the event's fields as a plain object, without those that are zero. */
export function decodeEvent(encoded: Uint8Array): Readonly<Record<string, unknown>> {
	return eventType.toObject(eventType.decode(encoded), { longs: Number });
}
