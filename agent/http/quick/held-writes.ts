import type { Writable } from "node:stream";

/**
 * Maximum number of held sockets. This limits how long the first response waits, and how long it takes to flush them
 * all.
 */
const heldMax = 32;

const held: Writable[] = [];
let isScheduled = false;
let lastSocket: Writable | undefined;

/**
 * Holds back writes to a socket until all requests that arrived together have been handled. This keeps the CPU caches
 * warm, first with our code and then with the kernel's.
 */
export function holdWrites(socket: Writable): void {
	// If there is only one client, holding its writes would just add latency.
	if (socket === lastSocket) return;
	lastSocket = socket;

	if (held.length === heldMax) release();
	socket.cork();
	held.push(socket);

	if (isScheduled) return;
	isScheduled = true;
	setImmediate(endTurn);
}

function endTurn(): void {
	isScheduled = false;
	release();
}

function release(): void {
	for (const socket of held.splice(0)) socket.uncork();
}
