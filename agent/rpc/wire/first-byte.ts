import type { Address, Clock, Connection, Listener, Network } from "../../../lib/env/index.ts";
import { DiscoError, type ErrorCode } from "../../../lib/errors.ts";
import type { FairQueue } from "../../util/fair-queue/index.ts";
import { Incoming } from "../../util/stream/index.ts";
import { ConnectionStream } from "./connection-stream.ts";
import type { ServedMethod } from "./rpc.ts";
import { serveRpcStream } from "./serve-rpc.ts";
import { ServedSessions } from "./served-sessions.ts";

/** The first byte of a connection to the server port selects its protocol, as in Consul (docs/internals/raft.md). */
export const firstBytes = {
	rpc: 0,
	raft: 1,
	tls: 3,
	yamux: 4,
	snapshot: 5,
	tlsWithoutCertificate: 7,
	grpc: 8,
} as const;

/**
 * The methods that need no valid certificate. Consul's client agents call the first two before they have one. A server
 * that a recovery has given up calls the last, although its certificate is revoked.
 */
const methodsWithoutCertificate: ReadonlySet<string> = new Set([
	"AutoEncrypt.Sign",
	"AutoConfig.InitialConfiguration",
	"Disco.Recoveries",
]);
/** Limits how many bytes an agent without a certificate may send, and how long its connection stays open. */
const withoutCertificateBytesMax = 64 * 1024;
const withoutCertificateTimeoutMs = 10_000;

/**
 * A peer can also open the connection directly with a TLS handshake ("native TLS"), and select the protocol with ALPN
 * instead of a first byte. This maps each ALPN name to the equivalent first byte.
 */
export const nativeProtocols: Readonly<Record<string, number>> = {
	"consul/rpc-single": firstBytes.rpc,
	"consul/raft": firstBytes.raft,
	"consul/rpc-multi": firstBytes.yamux,
	"consul/rpc-snapshot": firstBytes.snapshot,
	"consul/rpc-grpc": firstBytes.grpc,
};

/** The codes of the errors that are reported to `onRefused`. */
const refusalCodes: ReadonlySet<string> = new Set<ErrorCode>(["TLS_FAILED", "TLS_REFUSED"]);

/** A connection that has been admitted. If it uses TLS, the handshake is complete. */
export interface AdmittedConnection {
	readonly connection: Connection;
	/** The first byte that corresponds to the protocol that the peer negotiated with native TLS. */
	readonly firstByte?: number;
	/** If set, the peer may not open a Raft connection, and this is the reason. */
	readonly raftRefusal?: string;
	/**
	 * Set if the peer wants to join the cluster. It is a channel binding: a value that only the two ends of this TLS
	 * connection know.
	 */
	readonly joinBinding?: Uint8Array;
	/** Called when the connection has closed. */
	readonly onEnd?: () => void;
	/** Whether the peer's certificate is not checked. Such a peer may call only `methodsWithoutCertificate`. */
	readonly isWithoutCertificate?: boolean;
}

export interface ServerPortOptions {
	readonly network: Network;
	readonly clock: Clock;
	readonly host: string;
	readonly port: number;
	/** Limits the time for the TLS handshake and the first byte. The default is 5 s; 0 means no limit. */
	readonly handshakeTimeoutMs?: number;
	/**
	 * Limits the connections from one address; additional ones are closed immediately. The default is 100; 0 means no
	 * limit.
	 */
	readonly connectionsPerAddressMax?: number;
	readonly methods: ReadonlyMap<string, ServedMethod>;
	/** Queues calls while the server is busy. Without it, they run immediately. */
	readonly queue?: FairQueue;
	/** Handles Raft connections, after the first byte. */
	readonly onRaft: (connection: Connection) => Promise<void>;
	/** Handles connections that save or restore a snapshot, after the first byte. Without a handler, they are closed. */
	readonly onSnapshot?: (connection: Connection) => Promise<void>;
	/** Handles gRPC connections, after the first byte. Without a handler, they are closed. */
	readonly onGrpc?: (connection: Connection) => Promise<void>;
	/** Handles connections from new agents that want to join. Without a handler, they are closed. */
	readonly onJoin?: (connection: Connection, binding: Uint8Array) => Promise<void>;
	/**
	 * Decides whether a connection uses TLS, and throws to reject the connection. Without this function, TLS is not
	 * supported.
	 */
	readonly admit?: (connection: Connection) => Promise<AdmittedConnection>;
	/** Called when a connection is closed because TLS is required, is not allowed, or has failed. */
	readonly onRefused?: (from: Address, error: DiscoError) => void;
}

/**
 * Listens on the single port that carries all connections between servers, and between clients and servers. Connections
 * with an unknown first byte are closed. The listener's `close` resolves once the writes in progress have received
 * their replies.
 */
export async function listenOnServerPort(options: ServerPortOptions): Promise<Listener> {
	const connectionCounts = new Map<string, number>();
	const sessions = new ServedSessions(options);
	const { network, host, port, connectionsPerAddressMax = 100 } = options;

	const onConnection = (connection: Connection): void => {
		const from = connection.remote.host;
		const count = (connectionCounts.get(from) ?? 0) + 1;
		if (connectionsPerAddressMax > 0 && count > connectionsPerAddressMax) {
			void connection.close();
			return;
		}

		connectionCounts.set(from, count);
		void serve(options, connection, sessions).finally(() => {
			const remaining = (connectionCounts.get(from) ?? 1) - 1;
			if (remaining === 0) connectionCounts.delete(from);
			else connectionCounts.set(from, remaining);
		});
	};

	const listener = await network.listen({ host, port }, onConnection, { halfOpen: true });
	return {
		...listener,
		async close() {
			await listener.close();
			await sessions.finish();
		},
	};
}

/** Admits a connection and serves it. Resolves when the connection has closed. Never throws. */
async function serve(options: ServerPortOptions, accepted: Connection, sessions: ServedSessions): Promise<void> {
	let connection = accepted;
	let onEnd: AdmittedConnection["onEnd"];
	const { clock, handshakeTimeoutMs = 5_000 } = options;
	const timer = handshakeTimeoutMs > 0 ? clock.after(handshakeTimeoutMs, () => void connection.close()) : undefined;

	try {
		const admitted = (await options.admit?.(accepted)) ?? { connection: accepted };
		({ connection, onEnd } = admitted);

		if (admitted.joinBinding !== undefined) {
			timer?.cancel();
			await options.onJoin?.(connection, admitted.joinBinding);
			await connection.close();
			return;
		}

		if (admitted.isWithoutCertificate === true) {
			timer?.cancel();
			await serveWithoutCertificate(options, connection);
			return;
		}

		const incoming = new Incoming(connection.incoming);
		const firstByte = admitted.firstByte ?? (await incoming.byte());
		timer?.cancel();

		// The protocol's handler sees the connection without the first byte.
		const protocolConnection: Connection = {
			remote: connection.remote,
			incoming: incoming.rest(),
			write: (bytes) => connection.write(bytes),
			close: () => connection.close(),
		};
		await dispatch({ ...options, sessions }, admitted, firstByte, protocolConnection);
	} catch (error) {
		// Only TLS failures are reported. Any other error means that the peer disconnected before it selected a protocol.
		if (error instanceof DiscoError && refusalCodes.has(error.code)) options.onRefused?.(accepted.remote, error);
	}

	timer?.cancel();
	onEnd?.();
	await connection.close();
}

async function serveWithoutCertificate({ clock, methods }: ServerPortOptions, connection: Connection): Promise<void> {
	const allowed = new Map([...methods].filter(([name]) => methodsWithoutCertificate.has(name)));
	const timer = clock.after(withoutCertificateTimeoutMs, () => void connection.close());

	const incoming = limitBytes(connection.incoming, withoutCertificateBytesMax);
	await serveRpcStream(new ConnectionStream({ ...connection, incoming }), allowed);
	timer.cancel();
}

/** Passes chunks through, and ends the stream when their total size exceeds `bytesMax`. */
async function* limitBytes(chunks: AsyncIterable<Uint8Array>, bytesMax: number): AsyncGenerator<Uint8Array> {
	let sizeBytes = 0;
	for await (const chunk of chunks) {
		sizeBytes += chunk.length;
		if (sizeBytes > bytesMax) return;
		yield chunk;
	}
}

/** Hands a connection to the handler of the protocol that its first byte selects. */
async function dispatch(
	{ sessions, methods, queue, onRaft, onSnapshot, onGrpc }: ServerPortOptions & { readonly sessions: ServedSessions },
	{ raftRefusal }: AdmittedConnection,
	firstByte: number | undefined,
	protocolConnection: Connection,
): Promise<void> {
	if (firstByte === firstBytes.raft) {
		if (raftRefusal !== undefined) throw new DiscoError("TLS_REFUSED", raftRefusal);
		await onRaft(protocolConnection);
	} else if (firstByte === firstBytes.snapshot) await onSnapshot?.(protocolConnection);
	else if (firstByte === firstBytes.grpc) await onGrpc?.(protocolConnection);
	else if (firstByte === firstBytes.rpc)
		await serveRpcStream(new ConnectionStream(protocolConnection), methods, { queue });
	else if (firstByte === firstBytes.yamux) await sessions.serve(protocolConnection);
	else if (firstByte === firstBytes.tls)
		throw new DiscoError("TLS_REFUSED", "TLS is not enabled on this server, or the peer tried to start TLS within TLS");
}
