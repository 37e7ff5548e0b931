import { defineMessages, type MessageDefinitions } from "../../../lib/formats/protobuf.ts";
import {
	addressProtobuf,
	checkProtobuf,
	definitionProtobuf,
	nodeProtobuf,
	serviceProtobuf,
	weightsProtobuf,
} from "../../structs/index.ts";

/**
 * The messages of Consul's subscription service (1.14). Names, types and numbers match Consul's descriptors. Fields for
 * the service mesh, partitions and other topics are omitted.
 */
const definitions: MessageDefinitions = {
	NamedSubject: { Key: "string 1", Namespace: "string 2", Partition: "string 3", PeerName: "string 4" },
	SubscribeRequest: {
		Topic: "uint32 1",
		/**
		 * Clients before Consul 1.14 do not support `NamedSubject`, and send `Key`, `Namespace`, `Partition` and `PeerName`
		 * at this level instead.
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
	/**
	 * A variant of `Event` for batching events that are already encoded. It produces the same bytes as an `Event` with an
	 * `EventBatch`, without encoding the events again.
	 */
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

const root = defineMessages(definitions);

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
	/** The name of the service; undefined if the client subscribes to everything in the topic. */
	readonly key: string | undefined;
	readonly token: string;
	/** The index of the data that the subscriber already has; 0 if it has none. */
	readonly index: number;
	/** Empty for the server's own datacenter. */
	readonly datacenter: string;
	readonly peerName: string;
}

/**
 * Decodes a subscription request. Throws a `RangeError` or another error from protobufjs if the bytes are not a valid
 * request.
 */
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

/** Decodes an event to a plain object, omitting the fields that have their zero value. */
export function decodeEvent(encoded: Uint8Array): Readonly<Record<string, unknown>> {
	return eventType.toObject(eventType.decode(encoded), { longs: Number });
}
