/**
 * Duplicates descriptors by sending them through a pipe from this process to itself. Node's public API can send
 * descriptors only between processes (`subprocess.send`). This file uses the same internal handles, which are untyped
 * and undocumented. `isSupported` reports whether they exist.
 */

/** The part of a pipe's or socket's handle that we use. */
export interface Handle {
	[symbol: symbol]: unknown;
	readonly fd: number;
	onread: (data: ArrayBuffer | undefined) => void;
	pendingHandle?: Handle | null;
	open(fd: number): number;
	bind(name: string): number;
	listen(backlog: number): number;
	connect(request: object, name: string): number;
	onconnection: (status: number, client: Handle) => void;
	readStart(): number;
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

function loadBindings(): Bindings | undefined {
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

/** Returns whether this version of Node provides the internal handles. */
export function isSupported(): boolean {
	return loadBindings() !== undefined;
}

/** One end of a pipe. */
export interface SocketPipe {
	/** Sends a duplicate of the handle's descriptor. The handle stays open. */
	send(handle: Handle): void;
	close(): void;
}

/**
 * Length of the pipe's accept queue. Only one connection is needed, but other programs could connect before ours does.
 */
const backlog = 4;

/**
 * The original handles of accepted pipes. They cannot carry descriptors, so an IPC handle is opened on the same
 * descriptor, and only that one is closed later. The originals are kept here forever: if one were garbage-collected, it
 * would close its descriptor, whose number may belong to something else by then.
 */
const retainedHandles: Handle[] = [];

/**
 * Waits for a connection to `name` that presents `secret`. The secret is needed because other programs on this machine
 * could connect too. Call the returned function to stop waiting.
 */
export function awaitPipe({ name, secret }: PipeAddress, onPipe: (pipe: SocketPipe) => void): () => void {
	const bindings = requireBindings();
	const server = new bindings.Pipe(bindings.constants.SERVER);
	let isOpen = true;
	const stop = () => {
		if (isOpen) server.close();
		isOpen = false;
	};

	// The leading NUL byte selects Linux's abstract namespace, so no file is created.
	if (server.bind(`\0${name}`) !== 0 || server.listen(backlog) !== 0) throw new Error(`cannot listen on ${name}`);
	server.unref();

	server.onconnection = (status, accepted) => {
		if (status !== 0) return;
		retainedHandles.push(accepted);
		const handle = new bindings.Pipe(bindings.constants.IPC);
		handle.open(accepted.fd);
		handle.unref();

		let received = "";
		handle.onread = (data) => {
			received += data === undefined ? "" : Buffer.from(data).toString("latin1");
			if (isOpen && received === secret) {
				stop();
				handle.onread = () => {};
				onPipe(wrapPipe(handle, bindings));
			} else if (data === undefined || received.length >= secret.length) handle.close();
		};
		handle.readStart();
	};

	return stop;
}

/**
 * Connects to the pipe that `awaitPipe` listens on, and calls `onHandle` with each handle that arrives. If the
 * connection fails, neither callback is called.
 */
export function openPipe(
	{ name, secret }: PipeAddress,
	onPipe: (pipe: SocketPipe) => void,
	onHandle: (handle: Handle) => void,
): void {
	const bindings = requireBindings();
	const handle = new bindings.Pipe(bindings.constants.IPC);
	const request = new bindings.PipeConnectWrap();
	request.oncomplete = (status) => {
		if (status !== 0) {
			handle.close();
			return;
		}

		handle.writeLatin1String(new bindings.WriteWrap(), secret);
		handle.onread = () => {
			const { pendingHandle } = handle;
			handle.pendingHandle = null;
			if (pendingHandle) onHandle(pendingHandle);
		};
		handle.readStart();
		onPipe(wrapPipe(handle, bindings));
	};

	handle.connect(request, `\0${name}`);
}

interface PipeAddress {
	readonly name: string;
	readonly secret: string;
}

function requireBindings(): Bindings {
	const bindings = loadBindings();
	if (bindings === undefined) throw new Error("this version of Node cannot send descriptors");
	return bindings;
}

function wrapPipe(pipe: Handle, bindings: Bindings): SocketPipe {
	let isOpen = true;
	return {
		send(handle) {
			// A descriptor can only be sent together with data.
			pipe.writeLatin1String(new bindings.WriteWrap(), "x", handle);
		},
		close() {
			if (isOpen) pipe.close();
			isOpen = false;
		},
	};
}
