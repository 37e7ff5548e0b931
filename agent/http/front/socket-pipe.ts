import type { Socket as DatagramSocket } from "node:dgram";
import { type Server, Socket } from "node:net";
import { datagramsOf, handleOf } from "./udp-handles.ts";

/**
 * Passes open connections between the threads of this process. Each thread then has a descriptor of its own, so that it can close its
 * connections, or end, without an effect on others. Node offers this only between processes (`subprocess.send`). This file uses the same
 * handles, which have no types and no documentation. `isSupported` says whether they exist.
 */

/** The part of a connection's handle that we use. */
interface Handle {
	readonly fd: number;
	onread: (data: ArrayBuffer | undefined) => void;
	pendingHandle?: Handle | null;
	open(fd: number): number;
	bind(name: string): number;
	listen(backlog: number): number;
	connect(request: object, name: string): number;
	onconnection: (status: number, client: Handle) => void;
	readStart(): number;
	readStop(): number;
	writeLatin1String(request: object, text: string, sent?: Handle): number;
	close(): void;
	unref(): void;
}

interface Bindings {
	readonly Pipe: new (type: number) => Handle;
	readonly PipeConnectWrap: new () => { oncomplete?: (status: number) => void };
	readonly WriteWrap: new () => { oncomplete?: (status: number) => void };
	readonly constants: { readonly SERVER: number; readonly IPC: number };
}

function bindings(): Bindings | undefined {
	const { binding } = process as unknown as { readonly binding?: (name: string) => Partial<Bindings> };
	if (process.platform !== "linux" || binding === undefined) return undefined;
	try {
		const { Pipe, PipeConnectWrap, constants } = binding("pipe_wrap");
		const { WriteWrap } = binding("stream_wrap");
		if (Pipe === undefined || PipeConnectWrap === undefined || constants === undefined || WriteWrap === undefined) {
			return undefined;
		}
		return { Pipe, PipeConnectWrap, constants, WriteWrap };
	} catch {
		return undefined;
	}
}

/** Returns whether this version of Node can pass connections between threads. */
export function isSupported(): boolean {
	return bindings() !== undefined;
}

/** One end of a pipe between two threads. */
export interface SocketPipe {
	/**
	 * Sends a connection with its number. Its `socket` remains as an object without a connection, and its address can still be read. `failed`
	 * gets a new socket for the connection if it could not be sent.
	 */
	send(number: number, socket: Socket, failed: (socket: Socket) => void): void;
	/** Shares a bound UDP socket, which stays open here. */
	sendDatagrams(number: number, socket: DatagramSocket): void;
	/** Shares the listening socket of a server, which stays open here. It arrives as a connection. */
	sendListener(number: number, server: Server): void;
	close(): void;
}

/** Called with each connection that the other thread sends. */
type OnSocket = (number: number, socket: Socket) => void;
/** Called with each UDP socket that the other thread shares. */
type OnDatagrams = (number: number, socket: DatagramSocket) => void;

/** Length of a connection's number, which is sent with it. An agent can run for years without reaching the limit. */
const numberLength = 13;
/** The first connecting thread that knows the secret gets the pipe; more than one can be in the queue. */
const backlog = 4;

/**
 * Handles of accepted pipes. A second handle uses the same descriptor, because Node cannot make the first one pass connections. Only the second
 * one is closed, so the first one must never be collected: it would close a descriptor that belongs to something else by then.
 */
const retired: Handle[] = [];

/**
 * Waits for the thread that connects to `name` and proves that it knows `secret`, because other programs of this machine could connect, too.
 * The returned function ends this.
 */
export function awaitPipe(
	{ name, secret }: PipeName,
	onPipe: (pipe: SocketPipe) => void,
	onSocket: OnSocket,
): () => void {
	const node = needed();
	const server = new node.Pipe(node.constants.SERVER);
	let isOpen = true;
	const stop = () => {
		if (isOpen) server.close();
		isOpen = false;
	};
	if (server.bind(`\0${name}`) !== 0 || server.listen(backlog) !== 0) throw new Error(`cannot listen on ${name}`);
	server.unref();
	server.onconnection = (status, accepted) => {
		if (status !== 0) return;
		retired.push(accepted);
		const handle = new node.Pipe(node.constants.IPC);
		handle.open(accepted.fd);
		handle.unref();
		let given = "";
		handle.onread = (data) => {
			given += data === undefined ? "" : Buffer.from(data).toString("latin1");
			if (isOpen && given === secret) {
				stop();
				onPipe(pipeOf(handle, node, onSocket));
			} else if (data === undefined || given.length >= secret.length) handle.close();
		};
		handle.readStart();
	};
	return stop;
}

/** Connects this thread to the one that called `awaitPipe`. Without `onFailed`, the thread ends if this fails. */
export function openPipe(
	{ name, secret }: PipeName,
	onPipe: (pipe: SocketPipe) => void,
	{
		onSocket,
		onDatagrams,
		onFailed,
	}: { readonly onSocket: OnSocket; readonly onDatagrams: OnDatagrams; readonly onFailed?: () => void },
): void {
	const node = needed();
	const handle = new node.Pipe(node.constants.IPC);
	const request = new node.PipeConnectWrap();
	request.oncomplete = (status) => {
		if (status !== 0) {
			if (onFailed === undefined) throw new Error(`cannot connect to the main thread: ${status}`);
			handle.close();
			onFailed();
			return;
		}
		handle.writeLatin1String(new node.WriteWrap(), secret);
		onPipe(pipeOf(handle, node, onSocket, onDatagrams));
	};
	handle.connect(request, `\0${name}`);
}

/** How a thread finds the pipe. */
export interface PipeName {
	readonly name: string;
	readonly secret: string;
}

function needed(): Bindings {
	const node = bindings();
	if (node === undefined) throw new Error("this version of Node cannot pass connections between threads");
	return node;
}

function pipeOf(pipe: Handle, node: Bindings, onSocket: OnSocket, onDatagrams?: OnDatagrams): SocketPipe {
	let isOpen = true;
	// Numbers and connections are sent together, but nothing promises that they are read together.
	let text = "";
	const arrived: Handle[] = [];
	pipe.onread = (data) => {
		const { pendingHandle } = pipe;
		pipe.pendingHandle = null;
		if (pendingHandle) arrived.push(pendingHandle);
		if (data !== undefined) text += Buffer.from(data).toString("latin1");
		while (text.length >= numberLength) {
			const handle = arrived.shift();
			if (handle === undefined) return;
			const number = Number.parseInt(text.slice(0, numberLength), 16);
			text = text.slice(numberLength);
			if ("getpeername" in handle && "recvStart" in handle) onDatagrams?.(number, datagramsOf(handle));
			else onSocket(number, socketOf(handle));
		}
	};
	pipe.readStart();
	return {
		send(number, socket, failed) {
			const handle = taken(socket);
			const request = new node.WriteWrap();
			request.oncomplete = (status) => {
				if (status === 0) handle.close();
				else failed(socketOf(handle));
			};
			const status = pipe.writeLatin1String(request, numberText(number), handle);
			if (status !== 0) failed(socketOf(handle));
		},
		sendDatagrams(number, socket) {
			const handle = handleOf(socket) as Handle | null;
			// A thread can become ready while the agent stops.
			if (handle !== null) pipe.writeLatin1String(new node.WriteWrap(), numberText(number), handle);
		},
		sendListener(number, server) {
			const { _handle: handle } = server as unknown as { readonly _handle: Handle };
			pipe.writeLatin1String(new node.WriteWrap(), numberText(number), handle);
		},
		close() {
			if (isOpen) pipe.close();
			isOpen = false;
		},
	};
}

function numberText(number: number): string {
	return number.toString(16).padStart(numberLength, "0");
}

/** Takes the connection out of a socket, which has read nothing that was not used yet. */
function taken(socket: Socket): Handle {
	const inside = socket as unknown as { _handle: Handle | null };
	const handle = inside._handle;
	if (handle === null) throw new Error("the connection is closed");
	// Node remembers the address when it is read for the first time.
	void socket.remoteAddress;
	handle.readStop();
	handle.onread = () => {};
	inside._handle = null;
	socket.setTimeout(0);
	return handle;
}

function socketOf(handle: Handle): Socket {
	const options = {
		// Like the connections of node:http, so that a client may close its side before it gets the answer.
		...{ handle, allowHalfOpen: true, readable: true, writable: true },
		// The socket reads only when it has listeners, because an earlier end would be lost, and an earlier error would end the agent.
		manualStart: true,
	};
	return new Socket(options);
}
