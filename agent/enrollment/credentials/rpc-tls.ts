import { X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext } from "node:tls";
import type { Address, Connection, Network } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { nodeClock, nodeNetwork, peekFirstByte } from "../../../lib/node/index.ts";
import {
	type AcceptedTls,
	connectTls,
	contextOptions,
	createTlsAcceptor,
	readTlsFiles,
	type TlsFiles,
} from "../../../lib/tls/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { Peer } from "../../raft/index.ts";
import { type AdmittedConnection, firstBytes, nativeProtocols, parseAddress } from "../../rpc/index.ts";
import { bindingBytes, bindingLabel, joinProtocol, parseCertifiedNodeId } from "../identity/index.ts";

/**
 * The first byte of a TLS handshake record (RFC 8446, 5.1). A connection that begins with it uses "native TLS": it
 * selects its protocol with ALPN instead of sending one of `firstBytes`.
 */
const tlsHandshakeByte = 0x16;
/**
 * The fraction of the server port's handshake timeout that a TLS handshake may take. It is below 1, so that the
 * handshake fails and logs its reason before the port's own timer silently closes the connection.
 */
const handshakeTimeoutFraction = 0.98;
/**
 * A server that rejects our certificate closes the connection within this time. A later close is assumed to be a
 * shutdown, and is not logged.
 */
const certificateRejectionWindowMs = 2_000;
/** The same warning about the same peer is logged at most once in this time. */
const warnIntervalMs = 10_000;
/** The maximum number of warnings that are remembered to suppress duplicates. */
const recentWarningsMax = 1_000;

/** TLS between agents, as configured in `tls.internal_rpc`. */
export interface RpcTls {
	/**
	 * Returns the network for connections to a datacenter's servers. These use TLS if `verify_outgoing` is set. All
	 * connections to server ports must use this network. `connect` fails with the same errors as `Network.connect`.
	 */
	networkTo(datacenter: string): Network;
	/**
	 * Opens a msgpack-rpc connection to one server of this datacenter, for the methods that need no valid certificate. In
	 * a secure cluster, the peer must have the certificate of the server with this ID. Fails like `Network.connect`.
	 */
	connectAnonymously(server: Peer, timeoutMs: number): Promise<Connection>;
	/** Implements `admit` and `onRefused` of `ServerPortOptions`. */
	admit(connection: Connection): Promise<AdmittedConnection>;
	onRefused(from: Address, error: DiscoError): void;
	/**
	 * Sets an additional check for certificates that the CA has signed. The check returns the reason to reject a
	 * certificate, or undefined to accept it. Returns a function that repeats the check for all open connections, and
	 * closes those that now fail it.
	 */
	setCertificateCheck(checkCertificate: (certificate: X509Certificate) => string | undefined): () => void;
	/** Resolves when all connections to servers that were opened with previous settings are closed. */
	whenOldConnectionsClosed(): Promise<unknown>;
	/** Returns the addresses of agents that are connected to the server port without TLS. */
	plainPeers(): readonly string[];
	/** Returns this agent's certificate in PEM. */
	certificate(): string | undefined;
	/** Returns the settings that a client agent needs to verify this server. */
	getVerificationSettings(): { readonly authorities: readonly string[]; readonly verifyServerHostname: boolean };
	/** Also accepts agents whose certificates were signed by these CAs (PEM). Such agents cannot act as servers. */
	acceptClientsOf(caCerts: readonly string[]): void;
	/**
	 * Reads the files again, and returns a function that activates them for new connections. Existing connections to
	 * servers are replaced one by one if this agent has a new certificate, starts using TLS, or no longer trusts one of
	 * the CAs. All other connections stay open. Fails with `TLS_FILE_INVALID`.
	 */
	prepareReload(config: RuntimeConfig): () => void;
}

/** The active settings and files. */
interface TlsState {
	readonly tls: RuntimeConfig["tls"]["internalRpc"];
	readonly files: TlsFiles;
	readonly context: SecureContext;
	readonly datacenter: string;
	readonly domain: string;
	/** Only the servers of a cluster with its own CA admit new agents. */
	readonly admitsAgents: boolean;
}

/**
 * Loads the TLS files, and secures this agent's connections to and from server ports. Fails with `TLS_FILE_INVALID`.
 */
export function createRpcTls(config: RuntimeConfig, logger: Logger): RpcTls {
	let current = loadTlsState(config);
	let clientCas: readonly X509Certificate[] = [];
	const acceptor = createTlsAcceptor(acceptorFiles(current.files), {
		protocols: [...Object.keys(nativeProtocols), joinProtocol],
		handshakeTimeoutMs: Math.ceil(config.cluster.serverPort.handshakeTimeoutMs * handshakeTimeoutFraction),
	});
	const warn = createThrottledWarn(logger);

	let checkCertificate: Parameters<RpcTls["setCertificateCheck"]>[0] = () => undefined;
	const changeListeners: (() => Promise<unknown>)[] = [];
	let oldConnectionsClosed: Promise<unknown> = Promise.resolve();
	/** The open connections from other agents that do not use TLS. */
	const plaintextConnections = new Set<Connection>();
	/** The open TLS connections from other agents, with their certificates. */
	const tlsConnections = new Map<Connection, X509Certificate>();

	/**
	 * Returns the files for incoming connections. `ca` is set even if it is empty, because Node would otherwise trust the
	 * public CAs.
	 */
	function acceptorFiles({ ca = [], ...files }: TlsFiles): TlsFiles {
		return { ...files, ca: [...ca, ...clientCas.map(String)] };
	}

	async function connect(datacenter: string, to: Address, options: Parameters<Network["connect"]>[1]) {
		const { tls, context, domain } = current;
		const socket = await nodeNetwork.connect(to, options);
		if (!tls.verifyOutgoing) return socket;

		const server = `${to.host}:${to.port}`;
		try {
			await socket.write(Uint8Array.of(firstBytes.tls));
			const rejectionDeadlineMs = nodeClock.monotonicMs() + certificateRejectionWindowMs;
			return await connectTls(socket, {
				context,
				serverName: tls.verifyServerHostname ? serverName(datacenter, domain) : undefined,
				timeoutMs: options.timeoutMs,
				halfOpen: options.halfOpen ?? false,
				onSilentEnd: () => silentCloseError(server, rejectionDeadlineMs),
			});
		} catch (error) {
			void socket.close();
			if (error instanceof DiscoError) warn("failed to connect to a server over TLS", { server }, error.message);
			throw error;
		}
	}

	async function connectAnonymously({ id, address }: Peer, timeoutMs: number): Promise<Connection> {
		const { tls, context, datacenter, domain, admitsAgents } = current;
		const socket = await nodeNetwork.connect(parseAddress(address), { timeoutMs });
		const requireId = (certificate: X509Certificate | undefined) =>
			parseCertifiedNodeId(certificate?.subjectAltName) === id ? undefined : `it is not the server with the ID ${id}`;

		try {
			await socket.write(Uint8Array.of(tls.verifyOutgoing ? firstBytes.tlsWithoutCertificate : firstBytes.rpc));
			if (!tls.verifyOutgoing) return socket;

			return await connectTls(socket, {
				context,
				serverName: tls.verifyServerHostname ? serverName(datacenter, domain) : undefined,
				checkCertificate: admitsAgents ? requireId : undefined,
				timeoutMs,
				halfOpen: false,
				onSilentEnd: () => new DiscoError("CONNECTION_LOST", `${address} closed the connection`, { retryable: true }),
			});
		} catch (error) {
			void socket.close();
			throw error;
		}
	}

	/**
	 * Returns the error for a connection that the server closed without replying. That is how a rejected certificate
	 * appears, because with TLS 1.3 a server checks our certificate only after the handshake has succeeded on our side.
	 */
	function silentCloseError(server: string, rejectionDeadlineMs: number): DiscoError {
		const why =
			"it closed the connection after the handshake: either that server is shutting down, or it rejected this agent's certificate (see that server's log)";
		if (nodeClock.monotonicMs() < rejectionDeadlineMs) warn("failed to connect to a server over TLS", { server }, why);
		return new DiscoError("CONNECTION_LOST", `${server}: ${why}`, {
			cause: new DiscoError("TLS_FAILED", why),
			retryable: true,
		});
	}

	return {
		networkTo: (datacenter) => ({
			...nodeNetwork,
			connect: (to, options) => connect(datacenter, to, options),
			onChanged: (listener) => void changeListeners.push(listener),
		}),
		connectAnonymously,
		async admit(connection) {
			const { tls, files } = current;
			const firstByte = await peekFirstByte(connection);
			const isNative = firstByte === tlsHandshakeByte;
			const isWithoutCertificate = firstByte === firstBytes.tlsWithoutCertificate;

			if (firstByte !== firstBytes.tls && !isNative && !isWithoutCertificate) {
				if (tls.verifyIncoming && firstByte !== undefined)
					throw refusalError(
						"it does not use TLS, which verify_incoming requires; set verify_outgoing = true on the connecting agent",
					);
				plaintextConnections.add(connection);
				return { connection, onEnd: () => plaintextConnections.delete(connection) };
			}

			if (files.cert === undefined)
				throw refusalError("it uses TLS, but this agent has no certificate; set cert_file and key_file here");

			// Unless the TLS is native, the first byte only announces it and is not part of the handshake.
			const peer = await acceptor.accept(connection, { skipBytes: isNative ? 0 : 1 });
			try {
				if (isWithoutCertificate) return { connection: peer.connection, isWithoutCertificate };
				if (peer.protocol === joinProtocol) {
					if (!current.admitsAgents) throw refusalError("it wants to join, but this cluster does not have its own CA");
					return { connection: peer.connection, joinBinding: peer.exportKey(bindingBytes, bindingLabel) };
				}

				const refusal = peer.certificate === undefined ? undefined : checkCertificate(peer.certificate);
				if (refusal !== undefined) throw refusalError(refusal);

				const result = authorizeConnection(current, peer, { isNative, clientCas });
				if (peer.certificate !== undefined) tlsConnections.set(peer.connection, peer.certificate);
				return { ...result, onEnd: () => tlsConnections.delete(peer.connection) };
			} catch (error) {
				void peer.connection.close();
				throw error;
			}
		},
		onRefused: ({ host }, error) => warn("refused a connection to the server port", { from: host }, error.message),
		setCertificateCheck(check) {
			checkCertificate = check;
			return () => {
				for (const [connection, certificate] of tlsConnections) {
					const why = check(certificate);
					if (why === undefined) continue;
					logger.info("closed a connection to the server port", { from: connection.remote.host, why });
					void connection.close();
				}
			};
		},
		whenOldConnectionsClosed: () => oldConnectionsClosed,
		plainPeers: () => [...new Set([...plaintextConnections].map(({ remote }) => remote.host))],
		certificate: () => current.files.cert,
		getVerificationSettings: () => ({
			authorities: current.files.ca ?? [],
			verifyServerHostname: current.tls.verifyServerHostname,
		}),
		acceptClientsOf(caCerts) {
			clientCas = caCerts.map((each) => new X509Certificate(each));
			acceptor.replace(acceptorFiles(current.files));
		},
		prepareReload(next) {
			const loaded = loadTlsState(next);
			return () => {
				const before = current;
				current = loaded;
				acceptor.replace(acceptorFiles(loaded.files));

				// Changed certificates require new connections: servers may soon reject our previous certificate, and a CA that
				// we no longer trust may have been compromised.
				const certificatesChanged =
					leafCertificate(before.files) !== leafCertificate(loaded.files) || dropsTrustedCa(before.files, loaded.files);
				const outgoingTlsToggled = before.tls.verifyOutgoing !== loaded.tls.verifyOutgoing;
				const mustReconnect = outgoingTlsToggled || (loaded.tls.verifyOutgoing && certificatesChanged);
				if (mustReconnect) oldConnectionsClosed = Promise.all(changeListeners.map((listener) => listener()));

				if (loaded.tls.verifyIncoming) for (const connection of plaintextConnections) void connection.close();
			};
		},
	};
}

/**
 * Decides what an accepted connection may be used for. Native TLS always requires a certificate, as in Consul. Fails
 * with `TLS_REFUSED`.
 */
function authorizeConnection(
	{ tls, datacenter, domain }: TlsState,
	accepted: AcceptedTls,
	{ isNative, clientCas }: { readonly isNative: boolean; readonly clientCas: readonly X509Certificate[] },
): AdmittedConnection {
	const { connection, certificate, certificateProblem, protocol = "" } = accepted;
	if (certificate === undefined && (tls.verifyIncoming || isNative)) throw refusalError(certificateProblem);

	const name = serverName(datacenter, domain);
	// The peer's certificate must contain the server name only if both `verify_incoming` and `verify_server_hostname` are
	// set.
	const mayBeServer =
		!tls.verifyIncoming ||
		!tls.verifyServerHostname ||
		certificate?.checkHost(name, { subject: "never" }) !== undefined;
	const isClientCertificate =
		certificate !== undefined &&
		clientCas.some((each) => certificate.checkIssued(each) && certificate.verify(each.publicKey));

	// A peer that is not a server may still make RPC calls, but must not take part in Raft.
	let raft: { readonly raftRefusal?: string } = {};
	if (!mayBeServer) raft = { raftRefusal: `it acts as a server, but its certificate is not valid for ${name}` };
	else if (isClientCertificate)
		raft = {
			raftRefusal: "it acts as a server, but its certificate comes from auto_encrypt, which is for client agents",
		};
	if (!isNative) return { connection, ...raft };

	const firstByte = Object.hasOwn(nativeProtocols, protocol) ? nativeProtocols[protocol] : undefined;
	if (firstByte === undefined) throw refusalError("it does not offer any protocol that this port supports (ALPN)");
	return { connection, firstByte, ...raft };
}

function loadTlsState({ tls, datacenter, dns, identity }: RuntimeConfig): TlsState {
	const files = readTlsFiles(tls.internalRpc);
	const context = createSecureContext(contextOptions(files));
	const admitsAgents = identity?.kind === "server";
	return { tls: tls.internalRpc, files, context, datacenter, domain: dns.domain, admitsAgents };
}

/** Returns this agent's certificate without the CA certificates that follow it in the same PEM text. */
function leafCertificate({ cert = "" }: TlsFiles): string {
	return cert.slice(0, cert.indexOf("-----END "));
}

function dropsTrustedCa({ ca: before = [] }: TlsFiles, { ca: now = [] }: TlsFiles): boolean {
	return before.some((each) => !now.includes(each));
}

/** Returns the name that the certificates of a datacenter's servers must contain, as in Consul. */
function serverName(datacenter: string, domain: string): string {
	return `server.${datacenter}.${domain}`;
}

function refusalError(why: string): DiscoError {
	return new DiscoError("TLS_REFUSED", why);
}

type ThrottledWarn = (text: string, peer: Readonly<Record<string, string>>, why: string) => void;

/**
 * Returns a function that logs warnings but drops duplicates, so that peers that keep retrying cannot flood the log.
 */
function createThrottledWarn(logger: Logger): ThrottledWarn {
	const recent = new Set<string>();
	return (text, peer, why) => {
		const line = `${text} ${JSON.stringify(peer)} ${why}`;
		if (recent.has(line) || recent.size >= recentWarningsMax) return;

		recent.add(line);
		setTimeout(() => recent.delete(line), warnIntervalMs).unref();
		logger.warn(text, { ...peer, why });
	};
}
