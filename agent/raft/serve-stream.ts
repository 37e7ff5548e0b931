import { InOrder } from "../../lib/async/in-order.ts";
import type { Connection } from "../../lib/env/index.ts";
import { Reader } from "../../lib/msgpack/index.ts";
import { Incoming } from "../util/stream/index.ts";
import type { Peer, Request, Response } from "./core/index.ts";
import { decodeRequest, encodeResponse, type ReceivedRequest } from "./wire/index.ts";

/** Limits the size of a request. This is enough for a call with 64 entries (Consul's maximum) of the largest size. */
const requestBytesMax = 192 * 1024 * 1024;
/** Limits the pending requests on one connection. At the limit, no more requests are read. */
const pendingRequestsMax = 256;

/**
 * Serves the Raft requests on a connection until the peer closes it. Requests are handled concurrently, but the replies
 * are sent in the order of the requests. The caller has already read the first byte, which identifies the connection as
 * Raft. Never throws: the connection is closed if a request is malformed or the server's log is not running.
 */
export async function serveRaftStream(
	connection: Connection,
	server: {
		readonly self: Peer;
		readonly handle: (request: Request, state?: AsyncIterable<Uint8Array>) => Promise<Response>;
	},
): Promise<void> {
	const incoming = new Incoming(connection.incoming);
	const replies = new InOrder();
	let pendingCount = 0;
	let broken = false;

	try {
		while (!broken) {
			const received = await incoming.value(parseRequest, requestBytesMax);
			if (received === undefined) break;

			const { request, stateSizeBytes } = received;
			const state = request.kind === "snapshot" ? incoming.stream(stateSizeBytes) : undefined;
			const reply = server.handle(request, state);
			// `reply` is awaited below, but it may reject before then. Without this handler, the rejection would crash the
			// process.
			reply.catch(() => undefined);

			pendingCount++;
			void replies.run(async () => {
				try {
					await connection.write(encodeResponse(request.kind, server.self, await reply));
				} catch {
					broken = true;
					await connection.close();
				} finally {
					pendingCount--;
				}
			});

			// The bytes of a snapshot come between its request and the next one. Wait until the handler has replied, and then
			// skip any bytes that it did not read.
			if (state !== undefined || pendingCount >= pendingRequestsMax) await replies.idle();
			if (state !== undefined) for await (const _ of state);
		}
		await replies.idle();
	} catch {
		// Closing the connection signals the error to the peer.
	}

	await connection.close();
}

/** Parses a request, which consists of a type byte and a MessagePack struct. */
function parseRequest(
	buffer: Uint8Array,
	offset: number,
): { readonly value: ReceivedRequest; readonly endOffset: number } {
	const reader = new Reader(buffer, offset + 1);
	const value = decodeRequest(buffer[offset] as number, reader);
	return { value, endOffset: reader.offset };
}
