import {
	bool,
	bytes,
	decode,
	encode,
	float64,
	type Infer,
	i64,
	list,
	mapOf,
	nullable,
	string,
	struct,
	u8,
	u16,
	u32,
	u64,
} from "../../../lib/msgpack/index.ts";

/**
 * The message types of Serf, the layer above memberlist that adds events, queries and graceful leaves. The type is the
 * first byte of every message. The structs below describe the msgpack bodies with Serf's field names, in which `LTime`
 * is a Lamport time.
 */
export const serfType = {
	leave: 0,
	join: 1,
	pushPull: 2,
	userEvent: 3,
	query: 4,
	queryResponse: 5,
	conflictResponse: 6,
	keyRequest: 7,
	keyResponse: 8,
	relay: 9,
} as const;

/**
 * Maximum length of the lists in a message. Real members never buffer this many items, so a longer list is malformed.
 */
const listLengthMax = 16_384;

export const leaveIntent = struct({ LTime: u64, Node: string, Prune: bool });
export const joinIntent = struct({ LTime: u64, Node: string });
/** `CC` says whether the event may be coalesced with others of the same name. */
export const userEvent = struct({ LTime: u64, Name: string, Payload: bytes, CC: bool });
export const query = struct({
	LTime: u64,
	ID: u32,
	Addr: bytes,
	Port: u16,
	SourceNode: string,
	Filters: list(bytes, 256),
	Flags: u32,
	RelayFactor: u8,
	Timeout: i64,
	Name: string,
	Payload: bytes,
});
export const queryResponse = struct({ LTime: u64, ID: u32, From: string, Flags: u32, Payload: bytes });

const tagMap = mapOf(string);
/** The reply to a query about a name conflict. It describes the member that the sender knows under that name. */
export const conflictResponse = struct({
	Name: string,
	Addr: bytes,
	Port: u16,
	Tags: tagMap,
	Status: i64,
	ProtocolMin: u8,
	ProtocolMax: u8,
	ProtocolCur: u8,
	DelegateMin: u8,
	DelegateMax: u8,
	DelegateCur: u8,
});

export const keyRequest = struct({ Key: bytes });
export const keyResponse = struct({
	Result: bool,
	Message: string,
	Keys: list(string, listLengthMax),
	PrimaryKey: string,
});
/** Precedes a query response that the receiver should forward to another member. */
export const relayHeader = struct({ DestAddr: struct({ IP: bytes, Port: i64, Zone: string }), DestName: string });

/** The user events that share one Lamport time. */
const eventSlot = struct({ LTime: u64, Events: list(struct({ Name: string, Payload: bytes }), listLengthMax) });
/** Serf's state, which is sent as the user state of a memberlist push/pull. */
export const serfPushPull = struct({
	LTime: u64,
	StatusLTimes: mapOf(u64),
	LeftMembers: list(string),
	EventLTime: u64,
	Events: list(nullable(eventSlot), listLengthMax),
	QueryLTime: u64,
});

/**
 * A query's filters select the members that reply, by name or by tag. Each filter starts with its `filterType` byte.
 */
export const nodeFilter = list(string, listLengthMax);
export const tagFilter = struct({ Tag: string, Expr: string });
export const filterType = { node: 0, tag: 1 } as const;

export const coordinatePayload = struct({
	Vec: list(float64, 64),
	Error: float64,
	Adjustment: float64,
	Height: float64,
});
/** First byte of an ack's payload. The rest of the payload is a coordinate. */
export const coordinateVersion = 1;

/**
 * The bits of `Flags`. `ack` requests or marks an acknowledgement, and `noBroadcast` stops a query from being passed
 * on.
 */
export const queryFlag = { ack: 1, noBroadcast: 2 } as const;

export type LeaveIntent = Infer<typeof leaveIntent>;
export type JoinIntent = Infer<typeof joinIntent>;
export type UserEvent = Infer<typeof userEvent>;
export type Query = Infer<typeof query>;
export type QueryResponse = Infer<typeof queryResponse>;
export type KeyResponse = Infer<typeof keyResponse>;
export type SerfPushPull = Infer<typeof serfPushPull>;

/** First byte of the metadata of a node that has tags. */
const tagsMagic = 0xff;

/** Encodes tags as a node's metadata. */
export function encodeTags(tags: ReadonlyMap<string, string>): Uint8Array {
	return encode(tagMap, tags, tagsMagic);
}

/**
 * Decodes tags from a node's metadata. The oldest protocol version has no tags, so its metadata is returned as the
 * `role` tag. Malformed tags are ignored.
 */
export function decodeTags(meta: Uint8Array | null): ReadonlyMap<string, string> {
	if (meta === null || meta.length === 0) return new Map();
	if (meta[0] !== tagsMagic) return new Map([["role", new TextDecoder().decode(meta)]]);

	try {
		return decode(tagMap, meta, 1) ?? new Map();
	} catch {
		return new Map();
	}
}
