import type { Writable } from "node:stream";

/** Limits how long the first answer waits, and how long sending all of them takes. */
const heldMax = 32;

const held: Writable[] = [];
let isScheduled = false;
let last: Writable | undefined;

/**
 * Delays what is written to a socket until the requests that arrived together are answered. The processor's caches then stay filled, first
 * with our code and then with the kernel's.
 */
export function holdWrites(socket: Writable): void {
	// A client that is alone would only wait longer.
	if (socket === last) return;
	last = socket;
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
