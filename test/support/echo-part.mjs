// A part of a front thread that answers each packet with the thread's number. It passes those that begin with "main" to the main thread, and needs a long time for "slow".
import { threadId } from "node:worker_threads";

export function start({ settings, send }) {
	const waiting = [];
	return {
		receive: (message) => waiting.shift()(`${settings} ${message}`),
		socket(socket) {
			socket.on("message", (packet, { port, address }) => {
				const reply = (text) => socket.send(text, port, address);
				const text = String(packet);
				if (text === "slow") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
				if (!text.startsWith("main")) reply(`thread ${threadId}`);
				else {
					waiting.push(reply);
					send(text);
				}
			});
		},
	};
}
