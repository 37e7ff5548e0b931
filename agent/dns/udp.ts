import { createSocket, type Socket } from "node:dgram";
import type { ClientResponder } from "./guard.ts";
import type { Reply } from "./responder.ts";

/**
 * Size of the receive buffer, in which questions wait while the event loop is busy. With the system's default, some were lost in
 * bursts.
 */
const receiveBufferBytes = 4 * 1024 * 1024;
/**
 * Maximum number of unanswered UDP questions, which in practice wait for a recursor. Further ones are dropped, because clients ask
 * again.
 */
const waitingQuestionsMax = 8192;

/** Returns a socket, not yet bound, that answers every packet with `respond`. */
export function createUdpSocket(host: string, respond: ClientResponder, admits?: (client: string) => boolean): Socket {
	const isIpv6 = host.includes(":");
	const socket = createSocket({
		type: isIpv6 ? "udp6" : "udp4",
		recvBufferSize: receiveBufferBytes,
		// Answers are sent to IP addresses. Without this function, Node's lookup takes a tenth of the whole answer's time even for
		// them.
		lookup: (address, _options, callback) => callback(null, address, isIpv6 ? 6 : 4),
	});
	let waiting = 0;
	let closed = false;
	socket.on("close", () => {
		closed = true;
	});
	socket.on("message", (packet, from) => {
		// Ignore packets from port 0, because Node throws if it has to send there.
		if (waiting >= waitingQuestionsMax || from.port === 0) return;
		if (admits?.(from.address) === false) return;
		const send = (reply: Reply) => {
			// Without a callback, Node ignores send errors and saves a tick for each answer. UDP does not guarantee delivery anyway.
			if (reply !== undefined && !closed) socket.send(reply, from.port, from.address);
		};
		const answer = respond(packet, "udp", from.address);
		if (!(answer instanceof Promise)) {
			send(answer);
			return;
		}
		waiting++;
		void answer.then((reply) => {
			waiting--;
			send(reply);
		});
	});
	return socket;
}
