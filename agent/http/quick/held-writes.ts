import type { Writable } from "node:stream";

/**
 * Maximum number of sockets whose writes are held back at the same time. This limits how long the first response waits,
 * and how long it takes to flush them all.
 */
const heldMax = 32;

const heldSockets: Writable[] = [];
let isScheduled = false;
let lastSocket: Writable | undefined;

/**
 * Holds back (corks) writes to a socket until all requests that arrived in this turn of the event loop have been
 * handled. Handling all requests first and then making all system calls is faster than alternating between the two,
 * because the CPU caches stay warm.
 */
export function holdWrites(socket: Writable): void {
	// Two writes in a row to the same socket suggest that there is only one client, so holding them would just add
	// latency.
	if (socket === lastSocket) return;
	lastSocket = socket;

	if (heldSockets.length === heldMax) flushAll();
	socket.cork();
	heldSockets.push(socket);

	if (isScheduled) return;
	isScheduled = true;
	setImmediate(onTurnEnd);
}

function onTurnEnd(): void {
	isScheduled = false;
	flushAll();
}

function flushAll(): void {
	for (const socket of heldSockets.splice(0)) socket.uncork();
}
