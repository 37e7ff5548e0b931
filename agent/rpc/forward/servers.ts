import type { Address, Clock, Network } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { createDeadlines, type Deadlines } from "../../util/deadlines.ts";
import type { CalledMethod, Method } from "../wire/rpc.ts";
import { RpcClient } from "../wire/rpc-client.ts";
import type { CallOptions } from "../wire/rpc-stream.ts";

/** Keeps one connection to each server, opened on first use. Addresses are `host:port`. */
export interface ServerConnections {
	/** Calls a method on the server at `address`. Fails with the same errors as `RpcClient.call`. */
	call<Argument, Reply>(
		address: string,
		method: CalledMethod<Argument, Reply>,
		argument: Argument,
		options: CallOptions,
	): Promise<Reply>;
	/**
	 * Aborts blocking queries with `NO_LEADER` on all servers except the leader. Writes are left running, because an
	 * aborted write could not be retried safely.
	 */
	abortBlockingQueriesExcept(leader: string): void;
	/** Closes the connections to all servers that are not listed. */
	closeAllExcept(addresses: readonly string[]): void;
	close(): Promise<void>;
}

export function createServerConnections(deps: {
	readonly network: Network;
	readonly clock: Clock;
	readonly connectTimeoutMs?: number;
}): ServerConnections {
	const { clock } = deps;
	const clients = new Map<string, RpcClient>();
	const deadlines: Deadlines = createDeadlines(clock);
	// When the network's TLS settings change, reconnect so that the new settings take effect.
	deps.network.onChanged?.(() => Promise.all([...clients.values()].map((client) => client.replace())));

	function getOrCreateClient(address: string): RpcClient {
		let client = clients.get(address);
		if (client === undefined) {
			client = new RpcClient({ ...deps, deadlines, to: parseAddress(address) });
			clients.set(address, client);
		}
		return client;
	}

	return {
		call: async (address, method, argument, options) => getOrCreateClient(address).call(method, argument, options),
		abortBlockingQueriesExcept(leader) {
			for (const [address, client] of clients) if (address !== leader) client.abortBlockingQueries();
		},
		closeAllExcept(addresses) {
			for (const [address, client] of clients) {
				if (addresses.includes(address)) continue;
				clients.delete(address);
				void client.close();
			}
		},
		async close() {
			const all = [...clients.values()];
			clients.clear();
			await Promise.all(all.map((client) => client.close()));
		},
	};
}

/** Makes one call on a new connection, which is closed afterwards. Fails with the same errors as `RpcClient.call`. */
export async function callServer<Argument, Reply>(
	deps: { readonly network: Network; readonly clock: Clock },
	address: string,
	{
		method,
		argument,
		timeoutMs,
	}: {
		readonly method: Method<Argument, Reply>;
		readonly argument?: Partial<Argument>;
		readonly timeoutMs: number;
	},
): Promise<Reply> {
	const client = new RpcClient({ ...deps, to: parseAddress(address) });
	try {
		return await client.call(method, { ...method.argument.zero, ...argument }, { timeoutMs });
	} finally {
		await client.close();
	}
}

/** Parses `host:port` or `[IPv6]:port`. */
export function parseAddress(text: string): Address {
	const [, host, port] = /^\[?(.*?)\]?:(\d{1,5})$/.exec(text) ?? [];
	if (host === undefined)
		throw new DiscoError("ADDRESS_INVALID", `"${text}" is not a valid server address; expected HOST:PORT`);
	return { host, port: Number(port) };
}
