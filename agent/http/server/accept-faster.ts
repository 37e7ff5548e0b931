import { randomBytes } from "node:crypto";
import type { Server } from "node:net";
import { isMainThread } from "node:worker_threads";
import { awaitPipe, type Handle, isSupported, openPipe, type SocketPipe } from "./socket-pipe.ts";

/**
 * Number of extra descriptors for the listening socket. Node accepts one connection per listening descriptor in each
 * turn of the event loop. A busy agent manages only a few hundred turns per second, but thousands of clients reconnect
 * at the same time after a restart.
 */
const extraHandlesMax = 15;

type WithHandle = { _handle: Handle | null };

/**
 * Lets a listening TCP server accept several connections in each turn of the event loop, by listening on duplicates of
 * its descriptor. Node cannot duplicate a descriptor directly, so this process sends it to itself through a pipe. Call
 * the returned function together with `server.close`.
 *
 * Does nothing if Node does not support this, or in a worker thread. When a thread exits, Node closes the descriptors
 * of accepted pipes a second time (see `retainedHandles` in socket-pipe.ts), and by then they may belong to another
 * thread.
 */
export function acceptFaster(server: Server, backlog: number): () => void {
	if (!isMainThread || !isSupported()) return () => {};

	const extraHandles: Handle[] = [];
	const pipes: SocketPipe[] = [];
	let isClosed = false;

	const onDuplicate = (handle: Handle) => {
		const original = (server as unknown as WithHandle)._handle;
		if (isClosed || original === null) handle.close();
		else {
			extraHandles.push(listenOnDuplicate(original, handle, backlog));
			if (extraHandles.length === extraHandlesMax) closePipes();
		}
	};

	const closePipes = () => {
		for (const pipe of pipes.splice(0)) pipe.close();
	};

	const trackPipe = (pipe: SocketPipe) => {
		if (isClosed) pipe.close();
		else pipes.push(pipe);
	};

	const address = { name: `disco-${randomBytes(12).toString("hex")}`, secret: randomBytes(16).toString("hex") };
	let stopWaiting = () => {};
	try {
		// The accepting end of the pipe sends the descriptor once for each duplicate, and the connecting end receives them.
		stopWaiting = awaitPipe(address, (pipe) => {
			trackPipe(pipe);
			const original = (server as unknown as WithHandle)._handle;
			if (!isClosed && original !== null) for (let count = 0; count < extraHandlesMax; count++) pipe.send(original);
		});
		// If the server closes immediately, this connection fails, and neither callback is called.
		openPipe(address, trackPipe, onDuplicate);
	} catch {
		// The system does not allow abstract Unix sockets, so the server accepts connections at the normal rate.
	}

	return () => {
		isClosed = true;
		stopWaiting();
		closePipes();
		for (const handle of extraHandles) handle.close();
	};
}

/** Makes `handle`, a duplicate of a listening socket, accept connections for the server that owns the original. */
function listenOnDuplicate(original: Handle, handle: Handle, backlog: number): Handle {
	// Node finds the server that a handle belongs to through this internal symbol.
	const owner = Object.getOwnPropertySymbols(original).find(({ description }) => description === "owner_symbol");
	if (owner !== undefined) handle[owner] = original[owner];
	handle.onconnection = original.onconnection;
	handle.listen(backlog);
	return handle;
}
