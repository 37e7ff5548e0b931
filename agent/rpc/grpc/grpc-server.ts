import type { Http2Server } from "node:http2";
import grpc, { type ServerWritableStream } from "@grpc/grpc-js";
import type { Connection } from "../../../lib/env/index.ts";
import { type ErrorCode, errorCode } from "../../../lib/errors.ts";
import { CallEnd, consulErrorText } from "../../endpoints/index.ts";
import { toDuplex } from "./connection-duplex.ts";
import { decodeSubscribeRequest, type SubscribeRequest } from "./messages.ts";
import type { Subscriptions } from "./subscription.ts";

/** Limits the concurrent subscriptions on one connection. The client queues any additional ones. */
const streamsMax = 16_384;
/** Limits the size of a request, which contains only a service name, a datacenter name and a token. */
const requestBytesMax = 64 * 1024;
/** Limits the memory that Node uses for the open streams and unsent data of one connection. */
const sessionMegabytesMax = 256;
/**
 * The interval between pings, and how long a peer may take to reply before it is considered gone. Both values match
 * those of the RPC connections (`wire/yamux.ts`).
 */
const pingEveryMs = 30_000;
const pingTimeoutMs = 10_000;

/** Connections that are still open this long after the server was closed are destroyed. */
const drainMs = 1_000;

const { status } = grpc;

/**
 * Maps error codes to gRPC statuses, for the errors that clients must distinguish. All others are sent as `UNKNOWN`, as
 * in Consul.
 */
const statuses: Readonly<Record<string, number>> = {
	SUBSCRIPTION_INVALID: status.INVALID_ARGUMENT,
	SUBSCRIPTION_STALE: status.ABORTED,
	PERMISSION_DENIED: status.PERMISSION_DENIED,
	WAITERS_TOO_MANY: status.RESOURCE_EXHAUSTED,
	NO_LEADER: status.UNAVAILABLE,
} satisfies Partial<Record<ErrorCode, number>>;

/**
 * The protobuf replies to requests about peered clusters, which disco does not support. The first is an empty list, in
 * which only the index (field 2) is set, to 1. The second is an empty message, which means "no such peer".
 */
const emptyPeeringList = Uint8Array.of(0x10, 1);
const peeringNotFound = new Uint8Array();

type Call = ServerWritableStream<SubscribeRequest, Uint8Array>;

export interface GrpcServer {
	/** Resolves when the connection has closed. Never throws. */
	serve(connection: Connection): Promise<void>;
	/**
	 * Ends all subscriptions. Called after a snapshot has been restored, because the subscribers' data comes from the
	 * previous state.
	 */
	onRestored(): void;
	close(): void;
}

/** Returns a gRPC server for connections that the server port has accepted. */
export function createGrpcServer(subscriptions: Subscriptions): GrpcServer {
	// The subscriptions in progress, each with the signal that aborts it.
	const openCalls = new Map<Call, CallEnd>();
	const server = new grpc.Server({
		"grpc.max_concurrent_streams": streamsMax,
		"grpc.max_receive_message_length": requestBytesMax,
		"grpc-node.max_session_memory": sessionMegabytesMax,
		"grpc.keepalive_time_ms": pingEveryMs,
		"grpc.keepalive_timeout_ms": pingTimeoutMs,
		"grpc.enable_channelz": 0,
	});

	server.addService(
		{
			Subscribe: {
				path: "/subscribe.StateChangeSubscription/Subscribe",
				requestStream: false,
				responseStream: true,
				requestSerialize: () => Buffer.alloc(0),
				requestDeserialize: decodeSubscribeRequest,
				responseSerialize: toBuffer,
				responseDeserialize: (event: Buffer) => event,
			},
		},
		{ Subscribe: (call: Call) => void subscribe(call) },
	);

	server.addService(
		{ PeeringList: peeringMethod("PeeringList"), PeeringRead: peeringMethod("PeeringRead") },
		{
			PeeringList: (_: unknown, reply: (error: null, reply: Uint8Array) => void) => reply(null, emptyPeeringList),
			PeeringRead: (_: unknown, reply: (error: null, reply: Uint8Array) => void) => reply(null, peeringNotFound),
		},
	);

	const connections = server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
	ignoreClosedStreams(server);

	/** Streams the events of one subscription to the client. Never throws. */
	async function subscribe(call: Call): Promise<void> {
		const signal = new CallEnd();
		openCalls.set(call, signal);
		const onDisconnect = () => signal.abort();
		call.once("cancelled", onDisconnect);
		call.once("close", onDisconnect);

		try {
			for await (const event of subscriptions.open(call.request, signal)) {
				await writeEvent(call, event, signal);
				if (signal.aborted) break;
			}
			if (openCalls.has(call)) call.end();
		} catch (error) {
			fail(call, statuses[errorCode(error) ?? ""] ?? status.UNKNOWN, consulErrorText(error));
		}

		openCalls.delete(call);
	}

	function fail(call: Call, code: number, details: string): void {
		if (!openCalls.delete(call)) return;
		call.emit("error", Object.assign(new Error(details), { code, details }));
	}

	/**
	 * Aborts all calls with the status `ABORTED`. That status makes Consul's clients subscribe again, without
	 * interrupting the blocking queries that they are serving.
	 */
	function abortAll(details: string): void {
		for (const [call, signal] of [...openCalls]) {
			fail(call, status.ABORTED, details);
			signal.abort();
		}
	}

	return {
		async serve(connection) {
			const duplex = toDuplex(connection);
			// Errors also reach the code that reads or writes the stream. This listener only keeps the event from crashing
			// the process.
			duplex.on("error", () => undefined);
			const closed = new Promise<void>((resolve) => void duplex.once("close", () => resolve()));

			connections.injectConnection(duplex);
			await closed;
		},
		onRestored: () => abortAll("the state was restored; subscribe again"),
		close() {
			// First tell clients that this server accepts no new calls, so that they resubscribe on another server.
			connections.drain(drainMs);
			abortAll("the server is shutting down; subscribe again");
		},
	};
}

/**
 * Patches the server's HTTP/2 listeners so that they skip streams that are already closed. grpc-js would otherwise try
 * to reply on some of them, for example to calls of unknown methods. That throws an exception that cannot be caught and
 * would crash the agent.
 */
function ignoreClosedStreams(server: grpc.Server): void {
	const { http2Servers } = server as unknown as { readonly http2Servers: ReadonlyMap<Http2Server, unknown> };
	for (const http2Server of http2Servers.keys()) {
		for (const listener of http2Server.listeners("stream")) {
			http2Server.removeListener("stream", listener as () => void);
			http2Server.on("stream", (stream, ...rest) => {
				stream.on("error", () => undefined);
				if (!stream.destroyed && !stream.closed) listener.call(http2Server, stream, ...rest);
			});
		}
	}
}

/** Returns the definition of a method that Consul's web UI calls. */
function peeringMethod(method: string) {
	return {
		path: `/hashicorp.consul.internal.peering.PeeringService/${method}`,
		requestStream: false,
		responseStream: false,
		requestSerialize: () => Buffer.alloc(0),
		requestDeserialize: () => ({}),
		responseSerialize: toBuffer,
		responseDeserialize: (reply: Buffer) => reply,
	};
}

function toBuffer(bytes: Uint8Array): Buffer {
	return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Writes an event, and resolves when HTTP/2 has accepted it or the call has ended. */
function writeEvent(call: Call, event: Uint8Array, signal: CallEnd): Promise<void> {
	return new Promise((resolve) => {
		const done = () => {
			signal.removeEventListener("abort", done);
			resolve();
		};
		signal.addEventListener("abort", done);
		call.write(event, done);
	});
}
