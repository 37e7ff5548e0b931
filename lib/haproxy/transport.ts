import { connect } from "node:net";
import { ByteQueue } from "../collections/byte-queue.ts";
import { DiscoError } from "../errors.ts";

/** Maximum length of a reply: enough for `show sess all` with 30,000 connections. */
export const replyBytesMax = 128 * 1024 * 1024;

export type SocketAddress = { readonly path: string } | { readonly host: string; readonly port: number };

/** Receives the outcome of one connection. */
export interface Receiver {
	/** Called with everything that the peer sent, once it closes the connection. */
	onEnd(text: string): void;
	onError(error: unknown): void;
}

/**
 * Sends a request on a new connection, and returns a function that closes it. It never calls the receiver
 * synchronously.
 */
export type Transport = (address: SocketAddress, request: string, receiver: Receiver) => () => void;

export const nodeTransport: Transport = (address, request, { onEnd, onError }) => {
	const socket = connect({ ...address }, () => socket.write(request));
	const chunks = new ByteQueue();

	socket.on("data", (chunk: Buffer) => {
		chunks.push(chunk);
		if (chunks.sizeBytes > replyBytesMax)
			onError(new DiscoError("HAPROXY_ANSWER", `the reply is longer than ${replyBytesMax} bytes`));
	});
	socket.on("error", onError);
	socket.on("end", () => onEnd(chunks.takeAll().toString("utf8")));

	return () => void socket.destroy();
};

export function formatSocketAddress(address: SocketAddress): string {
	if ("path" in address) return address.path;

	const host = address.host.includes(":") ? `[${address.host}]` : address.host;
	return `${host}:${address.port}`;
}
