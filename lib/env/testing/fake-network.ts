import { DiscoError } from "../../errors.ts";
import type { Clock } from "../clock.ts";
import type { Address, Connection, DatagramSocket, Listener, Network } from "../network.ts";

/** The network conditions between two hosts. The methods are called for each packet. */
export interface NetworkConditions {
	/**
	 * Returns one delay in milliseconds for each copy of a datagram that arrives: none if it is lost, and several if it
	 * is duplicated.
	 */
	datagram(from: string, to: string): readonly number[];
	/** Returns the delay of a chunk of a stream; undefined while the hosts cannot reach each other. */
	stream(from: string, to: string): number | undefined;
}

/** Everything arrives immediately and in order. */
const idealConditions: NetworkConditions = { datagram: () => [0], stream: () => 0 };

/** The pause before an undelivered chunk is retried. */
const streamRetryMs = 200;
/** `write` waits while a connection has more unread bytes than this. */
const bufferedBytesMax = 64 * 1024;
const ephemeralPortMin = 49_152;

interface Host {
	readonly datagramSockets: Map<number, (packet: Uint8Array, from: Address) => void>;
	readonly listeners: Map<number, (connection: Connection) => void>;
	readonly connections: Set<Pipe>;
	nextPort: number;
}

/**
 * An in-memory network between hosts that are identified by their addresses. All delays run on the clock, and all
 * randomness comes from the `NetworkConditions` in the `weather` option.
 */
export class FakeNetwork {
	readonly #clock: Clock;
	readonly #conditions: NetworkConditions;
	readonly #hosts = new Map<string, Host>();

	constructor(options: { readonly clock: Clock; readonly weather?: NetworkConditions }) {
		this.#clock = options.clock;
		this.#conditions = options.weather ?? idealConditions;
	}

	/** Returns the network as a host with these addresses sees it. The host sends from the first address. */
	host(...addresses: readonly [string, ...string[]]): Network {
		const host: Host = {
			datagramSockets: new Map(),
			listeners: new Map(),
			connections: new Set(),
			nextPort: ephemeralPortMin,
		};
		for (const address of addresses) this.#hosts.set(address, host);

		return {
			bindDatagram: async (local, onPacket) => this.#bindDatagram(host, addresses, local, onPacket),
			listen: async (local, onConnection) => this.#listen(host, addresses, local, onConnection),
			connect: (to, { timeoutMs }) => this.#connect(host, addresses[0], to, timeoutMs),
		};
	}

	/** Removes all sockets of a host immediately; the connections of its peers break. */
	crash(address: string): void {
		const host = this.#hosts.get(address);
		host?.datagramSockets.clear();
		host?.listeners.clear();
		for (const pipe of [...(host?.connections ?? [])]) pipe.break();
		host?.connections.clear();
	}

	#bindDatagram(
		host: Host,
		addresses: readonly string[],
		requested: Address,
		onPacket: (packet: Uint8Array, from: Address) => void,
	): DatagramSocket {
		const local = allocateAddress(host, host.datagramSockets, addresses, requested);
		host.datagramSockets.set(local.port, onPacket);
		const isOpen = () => host.datagramSockets.get(local.port) === onPacket;

		return {
			local,
			send: (packet, to) => {
				if (!isOpen()) return;
				for (const delayMs of this.#conditions.datagram(local.host, to.host)) {
					const copy = packet.slice();
					this.#clock.after(delayMs, () => this.#hosts.get(to.host)?.datagramSockets.get(to.port)?.(copy, local));
				}
			},
			close: async () => {
				if (isOpen()) host.datagramSockets.delete(local.port);
			},
		};
	}

	#listen(
		host: Host,
		addresses: readonly string[],
		requested: Address,
		onConnection: (connection: Connection) => void,
	): Listener {
		const local = allocateAddress(host, host.listeners, addresses, requested);
		host.listeners.set(local.port, onConnection);

		return {
			local,
			close: async () => {
				if (host.listeners.get(local.port) === onConnection) host.listeners.delete(local.port);
			},
		};
	}

	#connect(host: Host, from: string, to: Address, timeoutMs: number): Promise<Connection> {
		return new Promise((resolve, reject) => {
			const timeout = this.#clock.after(timeoutMs, () => reject(connectTimeout(to, timeoutMs)));

			const attempt = () => {
				const delayMs = this.#conditions.stream(from, to.host);
				const peer = this.#hosts.get(to.host);
				// If the peer is unreachable, nothing happens until the timeout fires.
				if (delayMs === undefined || peer === undefined) return;

				this.#clock.after(delayMs, () => {
					timeout.cancel();
					const accept = peer.listeners.get(to.port);
					if (accept === undefined) return reject(connectionRefused(to));

					const [clientEnd, serverEnd] = this.#createConnectionPair(
						host,
						peer,
						{ host: from, port: host.nextPort++ },
						to,
					);
					accept(serverEnd);
					resolve(clientEnd);
				});
			};
			attempt();
		});
	}

	/** Returns both ends of a new connection: first the connecting host's, then the peer's. */
	#createConnectionPair(host: Host, peer: Host, local: Address, remote: Address): readonly [Connection, Connection] {
		const delay = (from: string, to: string) => () => this.#conditions.stream(from, to);
		const forward = new Pipe(this.#clock, delay(local.host, remote.host));
		const backward = new Pipe(this.#clock, delay(remote.host, local.host));

		for (const pipe of [forward, backward]) {
			host.connections.add(pipe);
			peer.connections.add(pipe);
			pipe.onDone = () => {
				host.connections.delete(pipe);
				peer.connections.delete(pipe);
			};
		}

		return [createConnection(remote, forward, backward), createConnection(local, backward, forward)];
	}
}

function createConnection(remote: Address, outgoing: Pipe, incoming: Pipe): Connection {
	return {
		remote,
		write: (bytes) => outgoing.write(bytes),
		incoming: incoming.chunks(),
		close: async () => {
			outgoing.end();
			incoming.end();
		},
	};
}

/** One direction of a connection. */
class Pipe {
	readonly #clock: Clock;
	readonly #delayMs: () => number | undefined;
	/** Chunks in transit, in order; null marks the end of the stream. */
	readonly #inTransit: (Uint8Array | null)[] = [];
	readonly #arrived: (Uint8Array | null)[] = [];
	#unreadBytes = 0;
	#isDelivering = false;
	#ended = false;
	#broken = false;
	#onArrival: () => void = () => undefined;
	#onDrain: (() => void)[] = [];
	/** Called when the end of the stream has arrived, after which the connection can no longer break. */
	onDone: () => void = () => undefined;

	constructor(clock: Clock, delayMs: () => number | undefined) {
		this.#clock = clock;
		this.#delayMs = delayMs;
	}

	async write(bytes: Uint8Array): Promise<void> {
		if (this.#broken || this.#ended) throw connectionLost();

		this.#unreadBytes += bytes.length;
		this.#inTransit.push(bytes.slice());
		this.#deliverNext();

		if (this.#unreadBytes > bufferedBytesMax) await new Promise<void>((resolve) => this.#onDrain.push(resolve));
		if (this.#broken) throw connectionLost();
	}

	end(): void {
		if (this.#ended) return;
		this.#ended = true;
		this.#inTransit.push(null);
		this.#deliverNext();
		this.#resumeWriters();
	}

	break(): void {
		this.#broken = true;
		this.#onArrival();
		this.#resumeWriters();
	}

	async *chunks(): AsyncGenerator<Uint8Array> {
		for (;;) {
			const chunk = this.#arrived.shift();
			if (chunk === null) return;
			if (chunk !== undefined) {
				this.#unreadBytes -= chunk.length;
				if (this.#unreadBytes <= bufferedBytesMax) this.#resumeWriters();
				yield chunk;
				continue;
			}

			if (this.#broken) throw connectionLost();
			await new Promise<void>((resolve) => {
				this.#onArrival = resolve;
			});
		}
	}

	#resumeWriters(): void {
		for (const resume of this.#onDrain.splice(0)) resume();
	}

	/** Delivers chunks one at a time to keep them in order. A chunk that cannot be delivered is retried. */
	#deliverNext(): void {
		if (this.#isDelivering || this.#inTransit.length === 0 || this.#broken) return;

		this.#isDelivering = true;
		const delayMs = this.#delayMs();
		this.#clock.after(delayMs ?? streamRetryMs, () => {
			this.#isDelivering = false;
			if (delayMs !== undefined && !this.#broken) {
				const chunk = this.#inTransit.shift() ?? null;
				this.#arrived.push(chunk);
				this.#onArrival();
				if (chunk === null) this.onDone();
			}
			this.#deliverNext();
		});
	}
}

/** Picks the local address for a new socket. Fails if the host does not have the address, or if the port is in use. */
function allocateAddress(
	host: Host,
	taken: Map<number, unknown>,
	addresses: readonly string[],
	requested: Address,
): Address {
	if (!addresses.includes(requested.host)) {
		const text = `${requested.host}:${requested.port}`;
		throw new DiscoError("ADDRESS_NOT_AVAILABLE", `cannot listen on ${text}: this host has ${addresses.join(", ")}`);
	}

	const port = requested.port === 0 ? host.nextPort++ : requested.port;
	if (taken.has(port))
		throw new DiscoError("ADDRESS_IN_USE", `cannot listen on ${requested.host}:${port}: it is in use`);
	return { host: requested.host, port };
}

function connectTimeout({ host, port }: Address, timeoutMs: number): DiscoError {
	return new DiscoError("CONNECT_TIMEOUT", `${host}:${port} did not respond within ${timeoutMs} ms`, {
		retryable: true,
	});
}

function connectionRefused({ host, port }: Address): DiscoError {
	return new DiscoError("CONNECTION_REFUSED", `${host}:${port} refused the connection: nothing listens there`, {
		retryable: true,
	});
}

function connectionLost(): DiscoError {
	return new DiscoError("CONNECTION_LOST", "the connection broke", { retryable: true });
}
