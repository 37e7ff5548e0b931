import type { Clock, Connection, Network } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { encode } from "../../../../lib/msgpack/index.ts";
import {
	consulErrorText,
	type GuardedEndpoints,
	type ReadOptions,
	type SnapshotEndpoints,
	type WriteOptions,
} from "../../../endpoints/index.ts";
import { Incoming } from "../../../util/stream/index.ts";
import { firstBytes } from "../../wire/first-byte.ts";
import { messageParser } from "../../wire/message-parser.ts";
import { decodeRpcError } from "../../wire/rpc-stream.ts";
import { snapshotOperations, snapshotReply, snapshotRequest } from "../../wire/structs.ts";
import { toQueryMeta } from "../caller.ts";
import { parseAddress } from "../servers.ts";

const connectTimeoutMs = 10_000;
/**
 * Limits the size of a request or reply, not counting the archive that follows it. They are usually a few hundred
 * bytes.
 */
const messageBytesMax = 64 * 1024;
/** A restore can take a long time, because the leader waits until a quorum has the state. */
const restoreTimeoutMs = 300_000;
const saveTimeoutMs = 60_000;

/**
 * Returns the endpoints that save and restore snapshots through a server. Each call opens its own connection, on which
 * the archive is streamed. `address` returns the server to call, and throws if no server is known.
 */
export function snapshotClient(deps: {
	readonly network: Network;
	readonly clock: Clock;
	readonly datacenter: string;
	readonly address: () => string;
}): SnapshotEndpoints {
	const { network, clock } = deps;

	/** Sends the request and, for a restore, the archive. Returns the connection and the index in the reply. */
	async function exchange(
		request: Partial<Parameters<typeof snapshotRequest.write>[1]>,
		archive: AsyncIterable<Uint8Array> | undefined,
		timeoutMs: number,
	) {
		const to = parseAddress(deps.address());
		const connection = await network.connect(to, { timeoutMs: connectTimeoutMs, halfOpen: true });
		const timer = clock.after(timeoutMs, () => void connection.close());

		try {
			await connection.write(Uint8Array.of(firstBytes.snapshot));
			await connection.write(encode(snapshotRequest, { ...snapshotRequest.zero, ...request }));
			for await (const chunk of archive ?? []) await connection.write(chunk);
			if (archive !== undefined) await connection.endWrite?.();

			const incoming = new Incoming(connection.incoming);
			const reply = await incoming.value(messageParser(snapshotReply), messageBytesMax);
			if (reply === undefined)
				throw new DiscoError("CONNECTION_LOST", "the server closed the connection without replying", {
					retryable: true,
				});
			if (reply.Error !== "") throw decodeRpcError(reply.Error, reply);

			return { connection, incoming, index: Math.max(1, reply.Index) };
		} catch (error) {
			void connection.close();
			throw error;
		} finally {
			timer.cancel();
		}
	}

	return {
		async save({ datacenter, token, consistency }) {
			const request = {
				Datacenter: datacenter || deps.datacenter,
				Token: token,
				AllowStale: consistency === "stale",
				Op: snapshotOperations.save,
			};

			const { connection, incoming, index } = await exchange(request, undefined, saveTimeoutMs);
			return { archive: readAll(connection, incoming), index };
		},
		async restore(archive, { datacenter, token }) {
			const request = { Datacenter: datacenter || deps.datacenter, Token: token, Op: snapshotOperations.restore };
			const { connection } = await exchange(request, archive, restoreTimeoutMs);
			await connection.close();
		},
	};
}

/** Yields the archive that follows the reply, and closes the connection when reading stops. */
async function* readAll(connection: Connection, incoming: Incoming): AsyncGenerator<Uint8Array, void, undefined> {
	try {
		yield* incoming.rest();
	} finally {
		void connection.close();
	}
}

/**
 * Returns the handler for connections that begin with the byte `firstBytes.snapshot`. The handler resolves when the
 * reply has been sent, and never throws.
 */
export function serveSnapshots({ snapshot }: GuardedEndpoints): (connection: Connection) => Promise<void> {
	async function handleRequest(connection: Connection, incoming: Incoming): Promise<void> {
		const request = await incoming.value(messageParser(snapshotRequest), messageBytesMax);
		if (request === undefined || snapshot === undefined) return;

		const { Datacenter: datacenter, Token: token, AllowStale, Op } = request;
		const writeOptions: WriteOptions = { datacenter, token };

		if (Op === snapshotOperations.restore) {
			await snapshot.restore(incoming.rest(), writeOptions);
			await connection.write(encode(snapshotReply, { ...snapshotReply.zero, ...replyMeta(1) }));
			return;
		}

		if (Op !== snapshotOperations.save)
			throw new DiscoError("SNAPSHOT_INVALID", `unrecognized snapshot op type: ${Op}`);

		const readOptions: ReadOptions = {
			...writeOptions,
			consistency: AllowStale ? "stale" : "default",
			minIndex: 0,
			maxWaitMs: 0,
		};
		const { archive, index } = await snapshot.save(readOptions);

		await connection.write(encode(snapshotReply, { ...snapshotReply.zero, ...replyMeta(index) }));
		for await (const chunk of archive) await connection.write(chunk);
	}

	return async (connection) => {
		try {
			await handleRequest(connection, new Incoming(connection.incoming));
		} catch (error) {
			const isDiscoError = error instanceof DiscoError;
			const reply = {
				...snapshotReply.zero,
				Error: consulErrorText(error),
				Code: isDiscoError ? error.code : "",
				Message: isDiscoError ? error.message : "",
			};
			await connection.write(encode(snapshotReply, reply)).catch(() => undefined);
		}

		await connection.close();
	};
}

function replyMeta(index: number) {
	return toQueryMeta({ index, knownLeader: true, lastContactMs: 0 });
}
