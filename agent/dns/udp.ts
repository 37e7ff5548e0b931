import { createSocket, type Socket } from "node:dgram";
import { createWriteBatches } from "../util/batched-writes.ts";
import type { ClientResponder } from "./guard.ts";
import type { Reply } from "./responder.ts";

/**
 * Size of the receive buffer, where questions wait while the event loop is busy. The system's default is too small for
 * bursts.
 */
const receiveBufferBytes = 4 * 1024 * 1024;
/**
 * Maximum number of pending UDP questions, which in practice are waiting for a recursor. Additional ones are dropped,
 * because clients retry.
 */
const pendingQuestionsMax = 8192;

/**
 * Returns a socket, not yet bound, that answers packets with `respond`. Packets from clients for which `admits` returns
 * false are ignored.
 */
export function createUdpSocket(host: string, respond: ClientResponder, admits?: (client: string) => boolean): Socket {
	const isIpv6 = host.includes(":");
	const socket = createSocket({
		type: isIpv6 ? "udp6" : "udp4",
		recvBufferSize: receiveBufferBytes,
		// Skip Node's name lookup, because answers always go to IP addresses. Even for an IP address, the lookup accounts
		// for a tenth of the time spent on each answer.
		lookup: (address, _options, callback) => callback(null, address, isIpv6 ? 6 : 4),
	});

	const scheduleWrite = createWriteBatches();
	let pendingCount = 0;
	let closed = false;
	socket.on("close", () => {
		closed = true;
	});

	socket.on("message", (packet, from) => {
		// Ignore packets from port 0, because Node throws when sending to that port.
		if (pendingCount >= pendingQuestionsMax || from.port === 0) return;
		if (admits?.(from.address) === false) return;

		const send = (reply: Reply) => {
			if (reply === undefined) return;

			scheduleWrite(from, () => {
				// Without a callback, Node ignores send errors and saves a tick for each answer. UDP does not guarantee
				// delivery anyway.
				if (!closed) socket.send(reply, from.port, from.address);
			});
		};

		const result = respond(packet, "udp", from.address);
		if (!(result instanceof Promise)) {
			send(result);
			return;
		}

		pendingCount++;
		void result.then((reply) => {
			pendingCount--;
			send(reply);
		});
	});

	return socket;
}
