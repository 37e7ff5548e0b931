import type { Socket as DatagramSocket } from "node:dgram";
import { isIPv6 } from "node:net";
import { type SharedSocket, UdpReader } from "./udp-reader.ts";

// Node has no documented way to share a UDP socket between threads, or to pause one. This file uses the handles of its sockets.

/** The part of a UDP socket's handle and state that we use. */
interface DatagramHandle {
	[name: string | symbol]: unknown;
	onmessage: (size: number, handle: unknown, packet: Buffer | undefined, from: object) => void;
	getsockname(into: object): number;
	recvStart(): number;
	recvStop(): number;
	close(): void;
}
interface DatagramState {
	/** Null when the socket is closed. */
	handle: DatagramHandle | null;
	receiving: boolean;
	bindState: number;
}
const isBound = 2;

/**
 * Makes a UDP socket of a shared handle, as Node does in the processes of a cluster. `socket.bind({ fd })` would make a second handle for the same
 * descriptor. When the thread ends, Node closes both, and the descriptor may belong to another thread before the second one is closed. The socket does not read
 * yet.
 */
export function datagramsOf(shared: object): DatagramSocket {
	const handle = shared as DatagramHandle;
	const name = { address: "" };
	handle.getsockname(name);
	const family = isIPv6(name.address) ? 6 : 4;
	// The thread has loaded this module if it expects UDP sockets. Others do not need the memory for it.
	const socket = process.getBuiltinModule("node:dgram").createSocket({
		type: `udp${family}`,
		// Answers are sent to IP addresses, for which Node's own lookup would take a further tick.
		lookup: (address, _options, callback) => callback(null, address, family),
	});
	const state = datagramStateOf(socket);
	const unused = handleOf(socket) as DatagramHandle;
	for (const key of Reflect.ownKeys(unused)) handle[key] = unused[key];
	handle["send"] = unused["send"];
	handle.onmessage = (size, _handle, packet, from) => {
		if (size < 0) socket.emit("error", new Error(`cannot receive packets: ${size}`));
		else if (packet !== undefined) socket.emit("message", packet, Object.assign(from, { size: packet.length }));
	};
	unused.close();
	Object.assign(state, { handle, receiving: true, bindState: isBound });
	return socket;
}

function datagramStateOf(socket: DatagramSocket): DatagramState {
	const inside = Object.getOwnPropertySymbols(socket).find(({ description }) => description === "state symbol");
	const state = (socket as unknown as Record<symbol, DatagramState | undefined>)[inside as symbol];
	if (state === undefined) throw new Error("this version of Node cannot share UDP sockets between threads");
	return state;
}

/** Returns the handle of a socket, which a pipe can send, or null if the socket is closed. */
export function handleOf(socket: DatagramSocket): object | null {
	return datagramStateOf(socket).handle;
}

export function sharedSocket(socket: DatagramSocket): SharedSocket {
	const state = datagramStateOf(socket);
	return {
		setReading(isReading) {
			if (isReading) state.handle?.recvStart();
			else state.handle?.recvStop();
		},
		onPacket: (listener) => void socket.on("message", listener),
	};
}

/** Returns a reader for the thread that calls this. */
export function createUdpReader(onBusy: () => void): UdpReader {
	return new UdpReader({
		onBusy,
		idleMs: () => performance.eventLoopUtilization().idle,
		afterTurn: (act) => void setImmediate(act),
	});
}
