export interface Address {
	/** An IP address, or a name if the implementation resolves names. */
	readonly host: string;
	readonly port: number;
}

/** A socket for datagrams. They can be lost, duplicated or reordered, but are never truncated. */
export interface DatagramSocket {
	readonly local: Address;
	send(packet: Uint8Array, to: Address): void;
	close(): Promise<void>;
}

/** A byte stream. Chunks arrive in order, but their boundaries have no meaning. */
export interface Connection {
	readonly remote: Address;
	/** Resolves when the bytes have been accepted. Awaiting it limits how much data is buffered. */
	write(bytes: Uint8Array): Promise<void>;
	/**
	 * The received chunks. Ends when the peer ends its stream; throws a `DiscoError` with code `CONNECTION_LOST` if the
	 * connection breaks.
	 */
	readonly incoming: AsyncIterable<Uint8Array>;
	/**
	 * Closes only our direction; the peer can continue to send. Available only on connections that were created or
	 * accepted with `halfOpen`.
	 */
	endWrite?(): Promise<void>;
	/** Closes both directions. Can be called several times. */
	close(): Promise<void>;
}

export interface StreamOptions {
	/** Keeps our direction open when the peer closes its own; the owner of the connection must then close it. */
	readonly halfOpen?: boolean;
}

export interface Listener {
	readonly local: Address;
	close(): Promise<void>;
}

export interface Network {
	/**
	 * Opens a socket for datagrams; port 0 means any free port. Fails with `ADDRESS_IN_USE` or `ADDRESS_NOT_AVAILABLE`.
	 */
	bindDatagram(local: Address, onPacket: (packet: Uint8Array, from: Address) => void): Promise<DatagramSocket>;
	/** Listens for streams; see `bindDatagram` for ports and errors. */
	listen(local: Address, onConnection: (connection: Connection) => void, options?: StreamOptions): Promise<Listener>;
	/** Connects to a peer. Fails with `CONNECTION_REFUSED` or `CONNECT_TIMEOUT`. */
	connect(to: Address, options: { readonly timeoutMs: number } & StreamOptions): Promise<Connection>;
	/**
	 * Calls `listener` whenever the settings for new connections change, for example when encryption is turned on. The
	 * listener should replace its long-lived connections, and resolve its promise once the old ones are closed. Absent on
	 * networks whose settings never change.
	 */
	onChanged?(listener: () => Promise<unknown>): void;
}
