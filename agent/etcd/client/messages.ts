import { defineMessages, type MessageDefinitions } from "../../../lib/formats/protobuf.ts";

/**
 * The messages of etcd's API that we use (etcdserverpb, mvccpb, authpb; etcd 3.4 to 3.6). Fields that we neither send
 * nor read are left out. The members of a `oneof` are declared as ordinary fields. A zero is therefore not sent,
 * and etcd reads the missing member as zero.
 */
const definitions: MessageDefinitions = {
	Header: { revision: "int64 3" },
	KeyValue: {
		key: "string 1",
		createRevision: "int64 2",
		modRevision: "int64 3",
		value: "bytes 5",
		lease: "int64 6",
	},
	RangeRequest: {
		key: "string 1",
		rangeEnd: "string 2",
		limit: "int64 3",
		revision: "int64 4",
		keysOnly: "bool 8",
	},
	RangeResponse: { kvs: "repeated KeyValue 2" },
	PutRequest: { key: "string 1", value: "bytes 2", lease: "int64 3" },
	DeleteRangeRequest: { key: "string 1", rangeEnd: "string 2" },
	RequestOp: { range: "RangeRequest 1", put: "PutRequest 2", deleteRange: "DeleteRangeRequest 3" },
	ResponseOp: { range: "RangeResponse 1" },
	Compare: {
		result: "uint32 1",
		target: "uint32 2",
		key: "string 3",
		createRevision: "int64 5",
		value: "bytes 7",
	},
	TxnRequest: { compare: "repeated Compare 1", success: "repeated RequestOp 2", failure: "repeated RequestOp 3" },
	TxnResponse: { header: "Header 1", succeeded: "bool 2", responses: "repeated ResponseOp 3" },
	LeaseGrantRequest: { TTL: "int64 1", ID: "int64 2" },
	LeaseGrantResponse: { TTL: "int64 3", error: "string 4" },
	LeaseRevokeRequest: { ID: "int64 1" },
	LeaseKeepAliveRequest: { ID: "int64 1" },
	LeaseKeepAliveResponse: { TTL: "int64 3" },
	WatchCreateRequest: { key: "string 1", rangeEnd: "string 2", startRevision: "int64 3", fragment: "bool 8" },
	WatchRequest: { create: "WatchCreateRequest 1" },
	Event: { type: "uint32 1", kv: "KeyValue 2" },
	WatchResponse: {
		created: "bool 3",
		canceled: "bool 4",
		compactRevision: "int64 5",
		cancelReason: "string 6",
		events: "repeated Event 11",
	},
	AuthenticateRequest: { name: "string 1", password: "string 2" },
	AuthenticateResponse: { token: "string 2" },
	Empty: {},
	StatusResponse: { version: "string 2", dbSize: "int64 3", errors: "repeated string 8" },
};

const root = defineMessages(definitions);

/** A 64-bit integer as protobufjs decodes it. It is an object if the `long` package is loaded. */
export type Long = number | { toNumber(): number };

export function longToNumber(value: Long): number {
	return typeof value === "number" ? value : value.toNumber();
}

/** A method of etcd's API with its codecs. */
export interface Method<Request, Response> {
	readonly path: string;
	readonly encode: (request: Request) => Buffer;
	readonly decode: (encoded: Buffer) => Response;
}

function defineMethod<Request extends object, Response>(
	path: string,
	request: string,
	response: string,
): Method<Request, Response> {
	const requestType = root.lookupType(request);
	const responseType = root.lookupType(response);
	return {
		path: `/etcdserverpb.${path}`,
		encode: (message) => requestType.encode(message).finish() as Buffer,
		decode: (encoded) => responseType.decode(encoded) as Response,
	};
}

export interface EncodedKeyValue {
	readonly key: string;
	readonly value: Uint8Array;
	readonly createRevision: Long;
	readonly modRevision: Long;
	readonly lease: Long;
}

export interface TxnResponse {
	readonly header: { readonly revision: Long };
	readonly succeeded: boolean;
	readonly responses: readonly { readonly range?: { readonly kvs: readonly EncodedKeyValue[] } | null }[];
}

export interface WatchResponse {
	readonly created: boolean;
	readonly canceled: boolean;
	readonly compactRevision: Long;
	readonly cancelReason: string;
	/** `type` is 1 for a deletion. */
	readonly events: readonly { readonly type: number; readonly kv: EncodedKeyValue }[];
}

interface StatusResponse {
	readonly version: string;
	readonly dbSize: Long;
	readonly errors: readonly string[];
}

export const txn = defineMethod<object, TxnResponse>("KV/Txn", "TxnRequest", "TxnResponse");
export const leaseGrant = defineMethod<{ TTL: number; ID: number }, { readonly TTL: Long; readonly error: string }>(
	"Lease/LeaseGrant",
	"LeaseGrantRequest",
	"LeaseGrantResponse",
);
export const leaseRevoke = defineMethod<{ ID: number }, object>("Lease/LeaseRevoke", "LeaseRevokeRequest", "Empty");
export const leaseKeepAlive = defineMethod<{ ID: number }, { readonly TTL: Long }>(
	"Lease/LeaseKeepAlive",
	"LeaseKeepAliveRequest",
	"LeaseKeepAliveResponse",
);
export const watch = defineMethod<object, WatchResponse>("Watch/Watch", "WatchRequest", "WatchResponse");
export const authenticate = defineMethod<{ name: string; password: string }, { readonly token: string }>(
	"Auth/Authenticate",
	"AuthenticateRequest",
	"AuthenticateResponse",
);
export const status = defineMethod<object, StatusResponse>("Maintenance/Status", "Empty", "StatusResponse");
