import type { Socket } from "node:net";
import type { Client, Exception } from "node-zookeeper-client";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { guardReplies, type ReplyReceiver } from "./zookeeper-replies.ts";

/**
 * The ZooKeeper operations that the backend needs. They throw `ZOOKEEPER_UNREACHABLE` (retryable) or
 * `ZOOKEEPER_REFUSED`.
 */
export interface ZooKeeperNodes {
	readonly address: string;
	/** Creates a persistent node without data, unless it exists. Returns false if its parent does not exist. */
	createPersistent(path: string): Promise<boolean>;
	/**
	 * Writes an ephemeral node, which lives as long as our session. If the node belongs to another session, such as that
	 * of a previous registrator, takes it over. Returns false if the parent does not exist, or if another client wrote at
	 * the same time.
	 */
	writeEphemeral(path: string, data: string): Promise<boolean>;
	/** Removes a node, unless it has children. Also succeeds if it does not exist. */
	remove(path: string): Promise<void>;
	/** Returns the names of a node's children, or an empty list if the node does not exist. */
	children(path: string): Promise<readonly string[]>;
	/** Returns a node's data, or undefined if the node does not exist. */
	read(path: string): Promise<string | undefined>;
	/**
	 * Closes the connection but not the session, so that our nodes remain until the server notices that we are gone. It
	 * is safe to call more than once.
	 */
	close(): void;
}

/** How long to wait for a reply before the server counts as unreachable. */
const responseMsMax = 10_000;
/** The connection timeout. Within it, the client library tries each server in turn. */
const connectMsMax = 3_000;
/**
 * The session timeout, which is the same as in the original registrator. Our nodes outlive this process by this long,
 * so that the next registrator can take them over.
 */
const sessionMs = 10_000;

type ZooKeeperLibrary = typeof import("node-zookeeper-client");
/** The library's private connection manager, which connects and receives replies. */
type Connection = ReplyReceiver & { readonly socket?: Socket; onSocketConnected(): void };
/**
 * The ZooKeeper errors that a caller may expect and handle: the node or its parent does not exist, the node exists
 * already, or the node has children.
 */
type ExpectedError = "NO_NODE" | "NODE_EXISTS" | "NOT_EMPTY";
type Reply<Result> = { readonly result: Result } | { readonly expectedError: ExpectedError };
type Callback<Result> = (error: Error | Exception | null, result: Result) => void;

/**
 * Creates a ZooKeeper client. `hosts` is a comma-separated list of `host:port`, or empty for port 2181 on this machine.
 * The client library is loaded on first use.
 */
export function createZooKeeperNodes(hosts: string): ZooKeeperNodes {
	const address = hosts === "" ? "127.0.0.1:2181" : hosts;
	let session: Promise<{ readonly zookeeper: ZooKeeperLibrary; readonly client: Client }> | undefined;
	let closed = false;

	const startSession = async () => {
		const { default: zookeeper } = (await import("node-zookeeper-client")) as unknown as {
			readonly default: ZooKeeperLibrary;
		};
		const client = zookeeper.createClient(address, { sessionTimeout: sessionMs });

		// An expired session cannot be resumed. The next call starts a new one, and the next listing shows that all nodes
		// are gone.
		client.once("expired", () => {
			session = undefined;
		});

		const connection = getConnection(client);
		if (connection !== undefined) {
			guardReplies(connection);
			addHandshakeTimeout(connection, () => client.getState() === zookeeper.State.SYNC_CONNECTED);
		}

		client.connect();
		return { zookeeper, client };
	};

	/**
	 * Sends one request as soon as the connection is open. An error that is listed in `accepted` is returned as the
	 * reply, and any other error is thrown.
	 */
	const call = async <Result>(
		action: string,
		accepted: readonly ExpectedError[],
		send: (client: Client, done: Callback<Result>, zookeeper: ZooKeeperLibrary) => void,
	): Promise<Reply<Result>> => {
		if (closed) throw unreachableError("the connection was closed");

		session ??= startSession();
		const { zookeeper, client } = await session.catch((error: unknown) => {
			session = undefined;
			throw error;
		});
		if (!(await waitForConnection(client, zookeeper)))
			throw unreachableError(`failed to connect within ${connectMsMax / 1000} s`);

		let timer: NodeJS.Timeout | undefined;
		try {
			return await new Promise<Reply<Result>>((resolve, reject) => {
				timer = setTimeout(() => {
					// The library does not notice when a server stops replying. Closing its socket makes it reconnect with the
					// same session.
					getSocket(client)?.destroy();
					reject(unreachableError(`no reply within ${responseMsMax / 1000} s`));
				}, responseMsMax);

				const done: Callback<Result> = (error, result) => {
					const name = error === null || !("getName" in error) ? undefined : error.getName();
					const expectedError = accepted.find((each) => each === name);
					if (error === null || error === undefined) resolve({ result });
					else if (expectedError !== undefined) resolve({ expectedError });
					else reject(requestError(action, name ?? errorMessage(error)));
				};
				send(client, done, zookeeper);
			});
		} finally {
			clearTimeout(timer);
		}
	};

	const unreachableError = (reason: string) =>
		new DiscoError("ZOOKEEPER_UNREACHABLE", `cannot reach ZooKeeper at ${address}: ${reason}`, { retryable: true });

	const requestError = (action: string, reason: string) =>
		["CONNECTION_LOSS", "SESSION_EXPIRED", "OPERATION_TIMEOUT"].includes(reason)
			? unreachableError(reason)
			: new DiscoError("ZOOKEEPER_REFUSED", `ZooKeeper at ${address}: ${action}: ${reason}`);

	return {
		address,
		async createPersistent(path) {
			const reply = await call<string>(`creating ${path}`, ["NODE_EXISTS", "NO_NODE"], (client, done, { CreateMode }) =>
				client.create(path, CreateMode.PERSISTENT, done),
			);
			return "result" in reply || reply.expectedError === "NODE_EXISTS";
		},
		async writeEphemeral(path, data) {
			const bytes = Buffer.from(data);
			const creation = await call<string>(
				`creating ${path}`,
				["NODE_EXISTS", "NO_NODE"],
				(client, done, { CreateMode }) => client.create(path, bytes, CreateMode.EPHEMERAL, done),
			);
			if ("result" in creation) return true;
			if (creation.expectedError === "NO_NODE") return false;

			// The node exists already. Its owning session cannot be changed, so replace the node in one transaction.
			const takeover = await call<unknown>(`taking over ${path}`, ["NO_NODE"], (client, done, { CreateMode }) =>
				client.transaction().remove(path).create(path, bytes, CreateMode.EPHEMERAL).commit(done),
			);
			return "result" in takeover;
		},
		async remove(path) {
			await call<undefined>(`removing ${path}`, ["NO_NODE", "NOT_EMPTY"], (client, done) =>
				client.remove(path, (error) => done(error, undefined)),
			);
		},
		async children(path) {
			const reply = await call<string[]>(`listing ${path}`, ["NO_NODE"], (client, done) =>
				client.getChildren(path, done),
			);
			return "result" in reply ? reply.result : [];
		},
		async read(path) {
			const reply = await call<Buffer | undefined>(`reading ${path}`, ["NO_NODE"], (client, done) =>
				client.getData(path, done),
			);
			return "result" in reply ? (reply.result?.toString("utf8") ?? "") : undefined;
		},
		close() {
			closed = true;
			// The library's own `close` would end the session, which would remove the services of containers that are still
			// running. Disabling the idle timer stops the heartbeats instead, so the server closes the connection and the
			// session after the timeout.
			session?.then(
				({ client }) => getSocket(client)?.setTimeout(0).unref(),
				() => {},
			);
		},
	};
}

/** Resolves with true when requests can be sent, and with false after `connectMsMax`. */
function waitForConnection(client: Client, { State }: ZooKeeperLibrary): Promise<boolean> {
	if (client.getState() === State.SYNC_CONNECTED) return Promise.resolve(true);

	return new Promise((resolve) => {
		const finish = (connected: boolean) => {
			clearTimeout(timer);
			client.removeListener("connected", onConnected);
			resolve(connected);
		};
		const onConnected = () => finish(true);
		const timer = setTimeout(() => finish(false), connectMsMax);
		client.once("connected", onConnected);
	});
}

/**
 * Closes a new connection if its handshake does not complete in time, so that the library reconnects. A server that is
 * still starting accepts connections but never replies on them, and the library would wait forever.
 */
function addHandshakeTimeout(connection: Connection, isComplete: () => boolean): void {
	const startHandshake = connection.onSocketConnected;
	connection.onSocketConnected = () => {
		const { socket } = connection;
		const timer = setTimeout(() => {
			if (!isComplete()) socket?.destroy();
		}, connectMsMax).unref();
		socket?.once("close", () => clearTimeout(timer));
		startHandshake.call(connection);
	};
}

function getSocket(client: Client): Socket | undefined {
	return getConnection(client)?.socket;
}

function getConnection(client: Client): Connection | undefined {
	return (client as unknown as { readonly connectionManager?: Connection }).connectionManager;
}
