import type { Socket } from "node:net";
import type { EventLoopUtilization } from "node:perf_hooks";
import { Worker } from "node:worker_threads";
import { errorMessage } from "../../../lib/errors.ts";
import type { FrontPart } from "../handler/front-part.ts";
import type { GiveAway } from "../quick/quick-connections.ts";
import { AskedQuestions, type AskedQuestionsParts } from "./asked-questions.ts";
import { type FromFront, type FrontSettings, kindOf, numberOf, Outbox, type ToFront } from "./messages.ts";
import { awaitPipe, type SocketPipe } from "./socket-pipe.ts";
import type { Reader } from "./udp-readers.ts";

export interface LinkParts extends Omit<AskedQuestionsParts, "send"> {
	/** The built program of the thread. */
	readonly program: URL;
	readonly settings: FrontSettings;
	readonly parts: readonly FrontPart[];
	/** Called for requests that the thread answered alone. */
	readonly onAnswered: (path: string, count: number, sumMs: number) => void;
	/** Called for each TLS handshake that failed. */
	readonly onUnsafe: (remoteAddress: string, error: string) => void;
	/** Called when the thread accepts connections. */
	readonly onReady: () => void;
	/** Called when UDP packets arrive faster than the thread can answer them. */
	readonly onUdpBusy: () => void;
	/** Offers a connection that came back between two requests to another thread. */
	readonly passOn: GiveAway;
	/** Called with each batch of messages. */
	readonly onActivity: () => void;
	/** Called when the thread has ended, with the reason. */
	readonly onEnd: (reason: string) => void;
}

/** A connection that a front thread has. */
interface Given {
	/** Stands for the connection in the server, which counts and closes it. */
	readonly socket: Socket;
	readonly returned: Parameters<GiveAway>[1]["returned"];
	/** A connection comes back in two parts: through the pipe, and what was already read of it. */
	back: { socket?: Socket; data?: Uint8Array; stream?: string | undefined };
}

/**
 * The socket in the server of each connection that came back. If the connection is given away again, the same socket stands for it, because
 * one more for each move would fill the memory.
 */
const inServer = new WeakMap<Socket, Socket>();

/** The main thread's end of a front thread. */
export class FrontLink {
	readonly #parts: LinkParts;
	readonly #worker: Worker;
	readonly #outbox: Outbox<ToFront>;
	readonly #given = new Map<number, Given>();
	/** The connections with TLS that came back. The thread still encrypts them. */
	readonly #tunnels = new Set<number>();
	readonly #questions: AskedQuestions;
	readonly #stopWaiting: () => void;
	#pipe: SocketPipe | undefined;
	#lastCount = 0;
	/** Counts the checks since the thread's last sign of life. */
	#silentChecks = 0;
	#failure: string | undefined;
	#lastUtilization: EventLoopUtilization | undefined;
	/** The part of the time between the last two checks in which the thread was busy. */
	load = 0;
	isEnding = false;
	/** Counts the measurements since `end`. The caller increments it. */
	endingTicks = 0;
	readonly udp: Reader = {
		setFirst: (isFirst) => this.send({ kind: "udp-first", isFirst }),
		help: () => this.send({ kind: "udp-help" }),
	};

	constructor(parts: LinkParts) {
		this.#parts = parts;
		this.#questions = new AskedQuestions({ ...parts, send: (message) => this.send(message) });
		const { program, settings } = parts;
		this.#stopWaiting = awaitPipe(
			settings.pipe,
			(pipe) => {
				this.#pipe = pipe;
				for (const [part, { sockets }] of parts.parts.entries()) {
					for (const socket of sockets) pipe.sendDatagrams(part, socket);
				}
				this.#measureLoad();
				parts.onReady();
			},
			(number, socket) => this.#comesBack(number, { socket }),
		);
		try {
			this.#worker = new Worker(program, { workerData: settings, name: "front" });
		} catch (error) {
			this.#stopWaiting();
			throw error;
		}
		this.#worker.unref();
		this.#outbox = new Outbox(this.#worker);
		this.#worker.on("message", (messages: readonly FromFront[]) => {
			this.#silentChecks = 0;
			parts.onActivity();
			for (const message of messages) this.#receive(message);
		});
		this.#worker.on("error", (error) => {
			this.#failure ??= errorMessage(error);
		});
		this.#worker.on("exit", (code) => this.#ended(this.#failure ?? `it ended with exit code ${code}`));
	}

	/** Whether the thread accepts connections. */
	get isReady(): boolean {
		return this.#pipe !== undefined && !this.isEnding;
	}

	#measureLoad(): void {
		const { performance } = this.#worker;
		const now = performance.eventLoopUtilization();
		// The start of a thread is not load.
		const isMeasured = this.#pipe !== undefined && this.#lastUtilization !== undefined;
		this.load = isMeasured ? performance.eventLoopUtilization(now, this.#lastUtilization).utilization || 0 : 0;
		this.#lastUtilization = this.#pipe === undefined ? undefined : now;
	}

	/** Lets the thread return its connections. The caller closes it when it has none. */
	end(): void {
		this.isEnding = true;
		this.send({ kind: "end" });
	}

	/** Number of connections, including those that the thread only encrypts. */
	get size(): number {
		return this.#given.size + this.#tunnels.size;
	}

	give(socket: Socket, { returned, stream, ...kind }: Parameters<GiveAway>[1]): void {
		const number = numberOf(++this.#lastCount, { ...kind, hasStream: stream !== undefined });
		if (stream !== undefined) this.send({ kind: "continue", connection: number, stream });
		this.#given.set(number, { socket: inServer.get(socket) ?? socket, returned, back: {} });
		this.#pipe?.send(number, socket, (again) =>
			this.#comesBack(number, { socket: again, data: new Uint8Array(), stream }),
		);
	}

	send(message: ToFront): void {
		this.#outbox.send(message);
	}

	/** Whether the thread answered the last check, so that it can get new connections. */
	get answers(): boolean {
		return this.#silentChecks <= 1;
	}

	/** Asks the thread for a sign of life, and measures its load. Returns how many earlier checks in a row it did not answer. */
	check(): number {
		this.#measureLoad();
		this.send({ kind: "alive?" });
		return this.#silentChecks++;
	}

	/** Ends a thread that does not work. */
	async fail(reason: string): Promise<void> {
		this.#failure ??= reason;
		await this.close();
	}

	/** Ends the thread, which closes its connections. */
	async close(): Promise<void> {
		await this.#worker.terminate();
	}

	#receive(message: FromFront): void {
		switch (message.kind) {
			case "request":
				this.#questions.take(message, this.#given.get(message.connection)?.socket);
				break;
			case "back":
				if (kindOf(message.connection).isSecure) this.#tunnels.add(message.connection);
				this.#comesBack(message.connection, message);
				break;
			case "gone":
				// The end of a tunnel arrives through its own socket, after the last request.
				if (!this.#tunnels.delete(message.connection)) this.#close(message.connection);
				break;
			case "cancel":
				this.#questions.cancel(message.request);
				break;
			case "more":
				this.#questions.more(message.request);
				break;
			case "answered":
				this.#parts.onAnswered(message.path, message.count, message.sumMs);
				break;
			case "unsafe":
				this.#parts.onUnsafe(this.#given.get(message.connection)?.socket.remoteAddress ?? "", message.error);
				break;
			case "part": {
				const { part } = message;
				const { versions, parts } = this.#parts;
				parts[part]?.receive(message.message, {
					versions,
					send: (answer) => this.send({ kind: "part", part, message: answer }),
				});
				break;
			}
			case "udp-busy":
				this.#parts.onUdpBusy();
				break;
			case "caught-up?":
				this.send({ kind: "caught-up" });
				break;
			case "alive":
				break;
		}
	}

	#comesBack(number: number, part: Given["back"]): void {
		const given = this.#given.get(number);
		if (given === undefined) {
			part.socket?.destroy();
			return;
		}
		const { socket, data, stream } = Object.assign(given.back, part);
		if (socket === undefined || data === undefined) return;
		this.#given.delete(number);
		inServer.set(socket, given.socket);
		// If the client has left meanwhile, the system no longer knows its address.
		const { remoteAddress, remotePort } = given.socket;
		Object.defineProperties(socket, { remoteAddress: { value: remoteAddress }, remotePort: { value: remotePort } });
		socket.once("close", () => given.socket.destroy());
		const { returned } = given;
		if (data.length > 0) socket.unshift(data);
		else if (
			!kindOf(number).isSecure &&
			this.#parts.passOn(socket, { isUsed: true, isSecure: false, stream, returned })
		)
			return;
		returned(socket, stream);
	}

	#close(number: number): void {
		const given = this.#given.get(number);
		if (given === undefined) return;
		this.#given.delete(number);
		given.socket.destroy();
	}

	#ended(reason: string): void {
		this.#stopWaiting();
		this.#pipe?.close();
		this.#pipe = undefined;
		this.#questions.cancelAll();
		for (const number of [...this.#given.keys()]) this.#close(number);
		this.#parts.onEnd(reason);
	}
}
