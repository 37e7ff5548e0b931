import { createSocket } from "node:dgram";
import { on, once } from "node:events";
import { connect, isIPv6 } from "node:net";
import { createTimeoutSignal } from "../../lib/async/timeout-signal.ts";
import { headerBytes } from "./message.ts";

/** The DNS server to send a message to. */
export interface DnsEndpoint {
	readonly host: string;
	readonly port: number;
	readonly timeoutMs: number;
}

const replyFlag = 0x8000;
const truncatedFlag = 0x0200;

/** Sends a DNS message on its own connection, and returns the reply. */
export function sendOverTcp({ host, port, timeoutMs }: DnsEndpoint, message: Buffer): Promise<Buffer> {
	return withTimeout(timeoutMs, async (signal) => {
		const socket = connect({ host, port, signal });
		// Over TCP, each message is preceded by its length in two bytes.
		socket.write(Buffer.concat([Buffer.from([message.length >> 8, message.length & 255]), message]));

		let received = Buffer.alloc(0);
		for await (const chunk of socket as AsyncIterable<Buffer>) {
			received = Buffer.concat([received, chunk]);
			const isComplete = received.length >= 2 && received.length >= 2 + received.readUInt16BE(0);
			if (!isComplete) continue;

			const reply = received.subarray(2, 2 + received.readUInt16BE(0));
			if (!isReplyTo(message, reply)) throw new Error("the response is not a DNS reply");
			return reply;
		}
		throw new Error("the connection was closed without a reply");
	});
}

/** Sends a DNS message over UDP, and retries over TCP if the reply is truncated. */
export async function sendOverUdp(endpoint: DnsEndpoint, message: Buffer): Promise<Buffer> {
	const socket = createSocket(isIPv6(endpoint.host) ? "udp6" : "udp4");

	const reply = await withTimeout(endpoint.timeoutMs, async (signal) => {
		socket.connect(endpoint.port, endpoint.host);
		await once(socket, "connect", { signal });
		socket.send(message);
		for await (const [each] of on(socket, "message", { signal }) as AsyncIterable<[Buffer]>)
			if (isReplyTo(message, each)) return each;
		throw new Error("the socket was closed without a reply");
	}).finally(() => socket.close());

	const isTruncated = (reply.readUInt16BE(2) & truncatedFlag) !== 0;
	return isTruncated ? sendOverTcp(endpoint, message) : reply;
}

/**
 * Returns whether `reply` is a DNS reply with the ID of `message`. A header begins with the ID and the flags, two bytes
 * each.
 */
function isReplyTo(message: Buffer, reply: Buffer): boolean {
	return (
		reply.length >= headerBytes &&
		reply.readUInt16BE(0) === message.readUInt16BE(0) &&
		(reply.readUInt16BE(2) & replyFlag) !== 0
	);
}

async function withTimeout(timeoutMs: number, work: (signal: AbortSignal) => Promise<Buffer>): Promise<Buffer> {
	const limit = createTimeoutSignal(new AbortController().signal, timeoutMs);
	try {
		return await work(limit.signal);
	} catch (error) {
		throw limit.signal.aborted ? new Error(`no reply within ${timeoutMs / 1_000} s`) : error;
	} finally {
		limit.end();
	}
}
