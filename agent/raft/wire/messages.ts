import { DiscoError } from "../../../lib/errors.ts";
import { type Codec, encode, encodeTime, Reader, string, Writer } from "../../../lib/msgpack/index.ts";
import type { Configuration, Entry, EntryType, Peer, Request, Response, SnapshotRequest } from "../core/index.ts";
import {
	type WireLog,
	wireAppendRequest,
	wireAppendResponse,
	wireConfiguration,
	wirePreVoteRequest,
	wirePreVoteResponse,
	wireSnapshotRequest,
	wireSnapshotResponse,
	wireTimeoutNow,
	wireVoteRequest,
	wireVoteResponse,
} from "./structs.ts";

/**
 * Raft messages use the wire format of hashicorp/raft: a request is a type byte followed by a MessagePack struct. The
 * type byte is the position of the request's kind in this list.
 */
const requestTypes = ["append", "vote", "snapshot", "timeout-now", "pre-vote"] as const;
/** The wire numbers of the entry types. 2 and 3 belong to an old protocol version, and 64 exists only in disco. */
const entryTypeNumbers: Readonly<Record<EntryType, number>> = {
	command: 0,
	"no-op": 1,
	barrier: 4,
	configuration: 5,
	restore: 64,
};
const entryTypes = new Map(Object.entries(entryTypeNumbers).map(([type, number]) => [number, type as EntryType]));

/**
 * A server that is catching up may have lost its data, so its vote must not count fully. It signals this by appending
 * this suffix to its ID. A new field would not work, because a server that does not know it would ignore it, whereas
 * every server treats an unknown ID as a server without data.
 */
const catchingUpSuffix = "/catching-up";

const protocolVersion = 3;
const snapshotVersion = 1;
const zeroTime = encodeTime(undefined);
const empty = new Uint8Array();
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export interface ReceivedRequest {
	readonly request: Request;
	/** Number of bytes of state that follow a snapshot request on the same connection. 0 for other requests. */
	readonly stateSizeBytes: number;
}

/**
 * Encodes a request as a type byte and a struct. `stateSizeBytes` is the size of the state that follows a snapshot
 * request.
 */
export function encodeRequest(request: Request, stateSizeBytes = 0): Uint8Array {
	const header = buildHeader(request.from);
	const type = requestTypes.indexOf(request.kind);

	switch (request.kind) {
		case "append":
			return encode(
				wireAppendRequest,
				{
					...header,
					Term: request.term,
					Leader: header.Addr,
					PrevLogEntry: request.previous.index,
					PrevLogTerm: request.previous.term,
					Entries: request.entries.length === 0 ? null : request.entries.map(toWireLog),
					LeaderCommitIndex: request.commitIndex,
				},
				type,
			);
		case "vote":
			return encode(
				wireVoteRequest,
				{
					...header,
					Term: request.term,
					Candidate: header.Addr,
					LastLogIndex: request.last.index,
					LastLogTerm: request.last.term,
					LeadershipTransfer: request.leadershipTransfer,
				},
				type,
			);
		case "pre-vote":
			return encode(
				wirePreVoteRequest,
				{ ...header, Term: request.term, LastLogIndex: request.last.index, LastLogTerm: request.last.term },
				type,
			);
		case "snapshot":
			return encode(
				wireSnapshotRequest,
				{
					...header,
					SnapshotVersion: snapshotVersion,
					Term: request.term,
					Leader: header.Addr,
					LastLogIndex: request.snapshot.index,
					LastLogTerm: request.snapshot.term,
					Peers: null,
					Configuration: encodeConfiguration(request.snapshot.configuration),
					ConfigurationIndex: request.snapshot.configurationIndex,
					Size: stateSizeBytes,
				},
				type,
			);
		case "timeout-now":
			return encode(wireTimeoutNow, header, type);
	}
}

/**
 * Decodes a request. Fails with `MSGPACK_TRUNCATED` (more bytes are needed), `MSGPACK_INVALID` or
 * `RAFT_REQUEST_UNKNOWN` (unknown type byte).
 */
export function decodeRequest(type: number, reader: Reader): ReceivedRequest {
	const kind = requestTypes[type];
	if (kind === undefined)
		throw new DiscoError("RAFT_REQUEST_UNKNOWN", `unexpected command: Raft request of unknown type ${type}`);

	switch (kind) {
		case "append": {
			const wire = wireAppendRequest.read(reader);
			const request: Request = {
				kind,
				term: wire.Term,
				from: decodePeer(wire),
				previous: { index: wire.PrevLogEntry, term: wire.PrevLogTerm },
				entries: (wire.Entries ?? []).map(fromWireLog),
				commitIndex: wire.LeaderCommitIndex,
			};
			return { request, stateSizeBytes: 0 };
		}
		case "vote": {
			const wire = wireVoteRequest.read(reader);
			const last = { index: wire.LastLogIndex, term: wire.LastLogTerm };
			const { Term: term, LeadershipTransfer: leadershipTransfer } = wire;
			return { request: { kind, term, from: decodePeer(wire), last, leadershipTransfer }, stateSizeBytes: 0 };
		}
		case "pre-vote": {
			const wire = wirePreVoteRequest.read(reader);
			const last = { index: wire.LastLogIndex, term: wire.LastLogTerm };
			return { request: { kind, term: wire.Term, from: decodePeer(wire), last }, stateSizeBytes: 0 };
		}
		case "snapshot":
			return decodeSnapshotRequest(reader);
		case "timeout-now":
			return { request: { kind, from: decodePeer(wireTimeoutNow.read(reader)) }, stateSizeBytes: 0 };
	}
}

function decodeSnapshotRequest(reader: Reader): ReceivedRequest {
	const wire = wireSnapshotRequest.read(reader);
	if (wire.SnapshotVersion !== snapshotVersion)
		throw malformedMessage(`unsupported snapshot version ${wire.SnapshotVersion}; expected ${snapshotVersion}`);
	if (wire.Size < 0) throw malformedMessage(`negative snapshot size ${wire.Size}`);

	const request: SnapshotRequest = {
		kind: "snapshot",
		term: wire.Term,
		from: decodePeer(wire),
		snapshot: {
			index: wire.LastLogIndex,
			term: wire.LastLogTerm,
			configuration: decodeConfiguration(wire.Configuration),
			configurationIndex: wire.ConfigurationIndex,
		},
	};
	return { request, stateSizeBytes: wire.Size };
}

/** Encodes a response as an error message (empty on success) and a struct. */
export function encodeResponse(kind: Request["kind"], self: Peer, response: Response, error = ""): Uint8Array {
	const header = buildHeader(response.isCatchingUp ? { ...self, id: self.id + catchingUpSuffix } : self);
	const { term: Term, success, lastIndex, noRetryBackoff } = response;
	const writer = new Writer();
	writer.string(error);

	switch (kind) {
		case "append":
			wireAppendResponse.write(writer, {
				...header,
				Term,
				LastLog: lastIndex,
				Success: success,
				NoRetryBackoff: noRetryBackoff,
			});
			break;
		case "vote":
			wireVoteResponse.write(writer, { ...header, Term, Peers: null, Granted: success });
			break;
		case "pre-vote":
			wirePreVoteResponse.write(writer, { ...header, Term, Granted: success });
			break;
		case "snapshot":
			wireSnapshotResponse.write(writer, { ...header, Term, Success: success });
			break;
		case "timeout-now":
			wireTimeoutNow.write(writer, header);
	}
	return writer.finish();
}

/**
 * Decodes a response. If the peer reports an error, returns `RAFT_PEER_ERROR` with the peer's message. Fails with
 * `MSGPACK_TRUNCATED` or `MSGPACK_INVALID`.
 */
export function decodeResponse(kind: Request["kind"], reader: Reader): Response | DiscoError {
	const error = string.read(reader);
	const response = decodeResponseBody(kind, reader);
	return error === ""
		? response
		: new DiscoError("RAFT_PEER_ERROR", `the peer rejected the request: ${error}`, { retryable: true });
}

function decodeResponseBody(kind: Request["kind"], reader: Reader): Response {
	switch (kind) {
		case "append": {
			const wire = wireAppendResponse.read(reader);
			return {
				term: wire.Term,
				success: wire.Success,
				lastIndex: wire.LastLog,
				noRetryBackoff: wire.NoRetryBackoff,
				...decodeSender(wire),
			};
		}
		case "vote":
			return decodeVoteResponse(wireVoteResponse, reader);
		case "pre-vote":
			return decodeVoteResponse(wirePreVoteResponse, reader);
		case "snapshot": {
			const wire = wireSnapshotResponse.read(reader);
			return { term: wire.Term, success: wire.Success, lastIndex: 0, noRetryBackoff: false, ...decodeSender(wire) };
		}
		case "timeout-now":
			wireTimeoutNow.read(reader);
			return { term: 0, success: true, lastIndex: 0, noRetryBackoff: false };
	}
}

function decodeVoteResponse(
	codec: Codec<{ readonly ID: Uint8Array | null; readonly Term: number; readonly Granted: boolean }>,
	reader: Reader,
): Response {
	const wire = codec.read(reader);
	return { term: wire.Term, success: wire.Granted, lastIndex: 0, noRetryBackoff: false, ...decodeSender(wire) };
}

/** Decodes the ID of the server that replied. Older versions of Consul do not send it. */
function decodeSender({ ID }: { readonly ID: Uint8Array | null }): Pick<Response, "from" | "isCatchingUp"> {
	if (ID === null || ID.length === 0) return {};
	const from = decoder.decode(ID);
	return from.endsWith(catchingUpSuffix)
		? { from: from.slice(0, -catchingUpSuffix.length), isCatchingUp: true }
		: { from };
}

/** Encodes a configuration. `Suffrage` is 0 for a voter and 1 for a non-voter. */
export function encodeConfiguration({ servers }: Configuration): Uint8Array {
	return encode(wireConfiguration, {
		Servers: servers.map(({ id, address, voter }) => ({ Suffrage: voter ? 0 : 1, ID: id, Address: address })),
	});
}

/** Decodes a configuration. Treats servers in the obsolete "staging" state (2) as non-voters. */
export function decodeConfiguration(encoded: Uint8Array | null): Configuration {
	if (encoded === null) throw malformedMessage("a configuration is missing");
	const { Servers } = wireConfiguration.read(new Reader(encoded));
	return {
		servers: (Servers ?? []).map(({ Suffrage, ID, Address }) => ({ id: ID, address: Address, voter: Suffrage === 0 })),
	};
}

function toWireLog({ index, term, type, data, configuration }: Entry): WireLog {
	const content = configuration === undefined ? data : encodeConfiguration(configuration);
	return {
		Index: index,
		Term: term,
		Type: entryTypeNumbers[type],
		Data: content.length === 0 ? null : content,
		Extensions: null,
		AppendedAt: zeroTime,
	};
}

/** Decodes an entry. Copies its data, because the entry outlives the buffer that it came in. */
function fromWireLog({ Index: index, Term: term, Type, Data, Extensions }: WireLog): Entry {
	const type = entryTypes.get(Type);
	if (type === undefined) throw malformedMessage(`entry ${index} has unknown type ${Type}`);
	if (Extensions !== null && Extensions.length > 0)
		throw malformedMessage(`entry ${index} is a chunk of a larger entry (it has extensions), which disco never writes`);
	if (type === "configuration") return { index, term, type, data: empty, configuration: decodeConfiguration(Data) };

	// `Data` can be a Buffer, whose `slice` does not copy.
	return { index, term, type, data: Data === null ? empty : new Uint8Array(Data) };
}

function buildHeader({ id, address }: Peer) {
	return { ProtocolVersion: protocolVersion, ID: encoder.encode(id), Addr: encoder.encode(address) };
}

function decodePeer({ ID, Addr }: { readonly ID: Uint8Array | null; readonly Addr: Uint8Array | null }): Peer {
	if (ID === null || Addr === null) throw malformedMessage("the sender's ID or address is missing");
	return { id: decoder.decode(ID), address: decoder.decode(Addr) };
}

function malformedMessage(reason: string): DiscoError {
	return new DiscoError("MSGPACK_INVALID", `malformed Raft message: ${reason}`);
}
