import type { Address, Clock, Connection, Listener, Network } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { FairQueue } from "../../util/fair-queue/index.ts";
import { Incoming } from "../../util/stream/index.ts";
import { ConnectionStream } from "./connection-stream.ts";
import type { ServedMethod } from "./rpc.ts";
import { serveRpcStream } from "./serve-rpc.ts";
import { ServedSessions } from "./served-sessions.ts";

/** The first byte of a connection to the server port, which says what the connection is for, as in Consul (docs/internals/raft.md). */
export const firstBytes = {
	rpc: 0,
	raft: 1,
	tls: 3,
	yamux: 4,
	snapshot: 5,
	tlsWithoutCertificate: 7,
	grpc: 8,
} as const;

/** The methods for client agents of Consul that have no certificate yet. */
const methodsWithoutCertificate: ReadonlySet<string> = new Set(["AutoEncrypt.Sign", "AutoConfig.InitialConfiguration"]);
/** Limits the requests of such an agent, and the time until its connection is closed. */
const bytesWithoutCertificateMax = 64 * 1024;
const msWithoutCertificateMax = 10_000;

/** Maps the protocol that native TLS negotiates (ALPN) to the first byte that it replaces. */
export const nativeProtocols: Readonly<Record<string, number>> = {
	"consul/rpc-single": firstBytes.rpc,
	"consul/raft": firstBytes.raft,
	"consul/rpc-multi": firstBytes.yamux,
	"consul/rpc-snapshot": firstBytes.snapshot,
	"consul/rpc-grpc": firstBytes.grpc,
};

/** The errors that are reported to `onRefused`. */
const refusals: ReadonlySet<string> = new Set(["TLS_FAILED", "TLS_REFUSED"]);

/** A connection after the TLS handshake, if it uses TLS. */
export interface AdmittedConnection {
	readonly connection: Connection;
	/** The first byte that stands for the protocol that the peer has negotiated by native TLS. */
	readonly firstByte?: number;
	/** The reason why this peer's Raft calls are refused. */
	readonly raftRefusal?: string;
	/** Set if the peer asks to join the cluster: a value that only the two sides of this connection know. */
	readonly joinBinding?: Uint8Array;
	/** Called when the connection has ended. */
	readonly onEnd?: () => void;
	/** Whether the peer is a client agent of Consul that asks for its first certificate. It may do nothing else. */
	readonly isWithoutCertificate?: boolean;
}

export interface ServerPortOptions {
	readonly network: Network;
	readonly clock: Clock;
	readonly host: string;
	readonly port: number;
	/** Limits the time until the TLS handshake and the first byte are complete: 5 s unless given, 0 for no limit. */
	readonly handshakeTimeoutMs?: number;
	/** Limits the connections from one address; further ones are closed immediately. 100 unless given, 0 for no limit. */
	readonly connectionsPerAddressMax?: number;
	readonly methods: ReadonlyMap<string, ServedMethod>;
	/** Decides when calls run. Without it, they run immediately. */
	readonly queue?: FairQueue;
	/** Handles connections for Raft, after the first byte. */
	readonly onRaft: (connection: Connection) => Promise<void>;
	/** Handles connections that fetch or restore a snapshot, after the first byte. Without it they are closed. */
	readonly onSnapshot?: (connection: Connection) => Promise<void>;
	/** Handles connections that use gRPC, after the first byte. Without it they are closed. */
	readonly onGrpc?: (connection: Connection) => Promise<void>;
	/** Handles a connection of a new agent that asks to join. Without it, these connections are closed. */
	readonly onJoin?: (connection: Connection, binding: Uint8Array) => Promise<void>;
	/** Decides whether a connection uses TLS. Fails if the connection is refused. Without it, TLS is not supported. */
	readonly admit?: (connection: Connection) => Promise<AdmittedConnection>;
	/** Called when a connection is closed because its TLS is missing, not allowed or broken. */
	readonly onRefused?: (from: Address, error: DiscoError) => void;
}

/**
 * Listens on the one port for all connections between servers, and between clients and servers. Connections with an unknown first
 * byte are closed. `close` resolves when the writes in progress are answered.
 */
export async function listenOnServerPort(options: ServerPortOptions): Promise<Listener> {
	const open = new Map<string, number>();
	const sessions = new ServedSessions(options);
	const { network, host, port, connectionsPerAddressMax = 100 } = options;
	const onConnection = (connection: Connection): void => {
		const from = connection.remote.host;
		const count = (open.get(from) ?? 0) + 1;
		if (connectionsPerAddressMax > 0 && count > connectionsPerAddressMax) {
			void connection.close();
			return;
		}
		open.set(from, count);
		void serve(options, connection, sessions).finally(() => {
			const left = (open.get(from) ?? 1) - 1;
			if (left === 0) open.delete(from);
			else open.set(from, left);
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

/** Resolves when the connection has ended. Never throws. */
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
		const first = admitted.firstByte ?? (await incoming.byte());
		timer?.cancel();
		const rest: Connection = {
			remote: connection.remote,
			incoming: incoming.rest(),
			write: (bytes) => connection.write(bytes),
			close: () => connection.close(),
		};
		await reply({ ...options, sessions }, admitted, first, rest);
	} catch (error) {
		// With any other error, the peer left before it said what it wanted, which is not worth reporting.
		if (error instanceof DiscoError && refusals.has(error.code)) options.onRefused?.(accepted.remote, error);
	}
	timer?.cancel();
	onEnd?.();
	await connection.close();
}

async function serveWithoutCertificate({ clock, methods }: ServerPortOptions, connection: Connection): Promise<void> {
	const allowed = new Map([...methods].filter(([name]) => methodsWithoutCertificate.has(name)));
	const timer = clock.after(msWithoutCertificateMax, () => void connection.close());
	const incoming = limited(connection.incoming, bytesWithoutCertificateMax);
	await serveRpcStream(new ConnectionStream({ ...connection, incoming }), allowed);
	timer.cancel();
}

async function* limited(chunks: AsyncIterable<Uint8Array>, bytesMax: number): AsyncGenerator<Uint8Array> {
	let sizeBytes = 0;
	for await (const chunk of chunks) {
		sizeBytes += chunk.length;
		if (sizeBytes > bytesMax) return;
		yield chunk;
	}
}

async function reply(
	{ sessions, methods, queue, onRaft, onSnapshot, onGrpc }: ServerPortOptions & { readonly sessions: ServedSessions },
	{ raftRefusal }: AdmittedConnection,
	first: number | undefined,
	rest: Connection,
): Promise<void> {
	if (first === firstBytes.raft) {
		if (raftRefusal !== undefined) throw new DiscoError("TLS_REFUSED", raftRefusal);
		await onRaft(rest);
	} else if (first === firstBytes.snapshot) await onSnapshot?.(rest);
	else if (first === firstBytes.grpc) await onGrpc?.(rest);
	else if (first === firstBytes.rpc) await serveRpcStream(new ConnectionStream(rest), methods, { queue });
	else if (first === firstBytes.yamux) await sessions.serve(rest);
	else if (first === firstBytes.tls) throw new DiscoError("TLS_REFUSED", "TLS is not spoken here, or within TLS");
}
