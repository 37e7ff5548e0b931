import { connect, createServer, type Server, type Socket } from "node:net";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Balancer, Target } from "./balancer.ts";

export interface ProxyOptions {
	readonly listen: { readonly host: string; readonly port: number };
	readonly balancer: Balancer;
	/** The maximum number of open connections. Additional ones are closed immediately. */
	readonly connectionsMax: number;
	/** Timeout for one attempt to connect to an instance. */
	readonly connectTimeoutMs: number;
	/** Called with the reason when a connection cannot be forwarded to any instance. */
	readonly onRefused: (reason: string) => void;
}

/** A TCP port that forwards to a service. */
export interface PortProxy {
	readonly port: number;
	/** The number of open connections. */
	readonly count: number;
	/**
	 * Stops accepting connections. Open ones may continue for `graceMs` or until `skipGrace` is aborted, and are then
	 * closed. May be called several times.
	 */
	close(graceMs: number, skipGrace?: AbortSignal): Promise<void>;
}

/** Number of instances to try for one connection. */
const attemptsMax = 3;
/**
 * Limits the bytes that are buffered for a slow reader, per direction. Node's streams stop reading at this limit,
 * although one more chunk of up to 64 KiB may follow. TCP flow control then makes the sender wait.
 */
const bufferedBytesMax = 64 * 1024;

/** Starts listening. Fails with `LISTEN_FAILED`. */
export async function startProxy(options: ProxyOptions): Promise<PortProxy> {
	const open = new Set<Socket>();
	const server = createServer(
		// `pauseOnConnect` delays reading from the client until an instance is connected. `allowHalfOpen` lets each
		// direction end independently.
		{ allowHalfOpen: true, pauseOnConnect: true, noDelay: true, keepAlive: true, highWaterMark: bufferedBytesMax },
		(client) => {
			client.on("error", () => client.destroy());
			if (open.size >= options.connectionsMax) {
				client.resetAndDestroy();
				options.onRefused(`the limit of ${options.connectionsMax} connections has been reached (-max-connections)`);
				return;
			}

			open.add(client);
			client.on("close", () => open.delete(client));
			void forwardConnection(client, options);
		},
	);

	const port = await listen(server, options.listen);
	let closing: Promise<void> | undefined;
	return {
		port,
		get count() {
			return open.size;
		},

		close(graceMs, skipGrace) {
			closing ??= new Promise((resolve) => {
				const destroyAll = () => {
					for (const socket of open) socket.destroy();
				};
				const timer = setTimeout(destroyAll, graceMs);
				skipGrace?.addEventListener("abort", destroyAll, { once: true });
				server.close(() => {
					clearTimeout(timer);
					skipGrace?.removeEventListener("abort", destroyAll);
					resolve();
				});
			});
			return closing;
		},
	};
}

/** Forwards a client's connection to an instance, and tries other instances if that one cannot be reached. */
async function forwardConnection(client: Socket, options: ProxyOptions): Promise<void> {
	const { balancer, connectTimeoutMs, onRefused } = options;
	const tried = new Set<string>();
	let reason = "no instance is healthy";

	while (tried.size < attemptsMax && !client.destroyed) {
		const target = balancer.choose(tried);
		if (target === undefined) break;
		tried.add(target.id);

		// Count the connection before it is established, because other connections may choose an instance in the meantime.
		balancer.recordOpened(target.id);
		try {
			const upstream = await connectToTarget(target, connectTimeoutMs);
			upstream.on("close", () => balancer.closed(target.id));
			pipeBothWays(client, upstream);
			return;
		} catch (error) {
			balancer.closed(target.id);
			balancer.failed(target.id);
			reason = `${target.id} (${target.host}:${target.port}) cannot be reached: ${errorMessage(error)}`;
		}
	}

	if (client.destroyed) return;
	client.resetAndDestroy();
	onRefused(reason);
}

function connectToTarget({ host, port }: Target, timeoutMs: number): Promise<Socket> {
	return new Promise((resolve, reject) => {
		const socket = connect({ host, port, allowHalfOpen: true, noDelay: true, keepAlive: true });
		const timer = setTimeout(() => socket.destroy(new Error(`no response within ${timeoutMs} ms`)), timeoutMs);
		socket.once("connect", () => {
			clearTimeout(timer);
			socket.off("error", reject);
			resolve(socket);
		});
		socket.once("error", (error) => {
			clearTimeout(timer);
			reject(error);
		});
	});
}

/** Passes bytes both ways until both sides have ended. An error on one side closes the other. */
function pipeBothWays(client: Socket, upstream: Socket): void {
	for (const [from, to] of [
		[client, upstream],
		[upstream, client],
	] as const) {
		from.on("error", () => to.resetAndDestroy());
		from.on("close", () => {
			// After a clean shutdown, `to` may still have buffered bytes to send, so it must not be destroyed.
			const endedCleanly = from.readableEnded && from.writableFinished;
			if (!endedCleanly) to.destroy();
		});
	}

	if (client.destroyed) {
		upstream.destroy();
		return;
	}

	client.pipe(upstream);
	upstream.pipe(client);
}

const listenErrorTexts: Readonly<Record<string, string>> = {
	EADDRINUSE: "another program is listening there",
	EADDRNOTAVAIL: "this machine does not have that address",
	EACCES: "only root may use this port",
};

function listen(server: Server, { host, port }: ProxyOptions["listen"]): Promise<number> {
	return new Promise((resolve, reject) => {
		server.once("error", (error) => {
			const reason = listenErrorTexts[errorCode(error) ?? ""] ?? errorMessage(error);
			reject(new DiscoError("LISTEN_FAILED", `cannot listen on ${host}:${port}: ${reason}`, { cause: error }));
		});
		server.listen(port, host, () => {
			const address = server.address();
			resolve(typeof address === "object" && address !== null ? address.port : port);
		});
	});
}
