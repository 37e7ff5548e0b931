import type { Socket } from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import { nodeClock } from "../../../lib/node/clock.ts";
import type { StartPart } from "../handler/front-part.ts";
import type { QuickConnection, QuickExchange } from "../quick/quick-connection.ts";
import { createQuickConnections } from "../quick/quick-connections.ts";
import { asLastRequest, type QuickRequest } from "../quick/quick-request.ts";
import { createQuickRoutes } from "../quick/quick-routes.ts";
import { Backlog } from "./backlog.ts";
import { FrontAnswers } from "./front-answers.ts";
import { type FromFront, type FrontSettings, kindOf, Outbox, ownBytes, type ToFront } from "./messages.ts";
import type { SecureConnections } from "./secure-connections.ts";
import { openPipe, type SocketPipe } from "./socket-pipe.ts";
import { createUdpReader, sharedSocket } from "./udp-handles.ts";
import { VersionReader } from "./versions.ts";

/** How often the main thread learns of requests that were answered here. */
const reportMs = 100;

/** How often a thread that ends looks for connections that are not in use. */
const emptyMs = 1_000;

/** How many more requests of a connection the main thread may answer than this one, before the connection returns. */
const missesMax = 16;

/** A connection that this thread has. */
interface Given {
	readonly number: number;
	misses: number;
}

interface Arriving {
	readonly socket?: Socket;
	readonly stream?: string;
}

/**
 * A front thread: reads requests, repeats known answers, and asks the main thread for all others. Connections with unusual requests go back to
 * the main thread.
 */
class FrontThread {
	readonly #settings: FrontSettings;
	readonly #outbox: Outbox<FromFront>;
	readonly #answers: FrontAnswers;
	readonly #routeOf: (request: QuickRequest) => object | undefined;
	readonly #given = new Map<QuickConnection, Given>();
	readonly #answered = new Map<string, { count: number; sumMs: number }>();
	/** A connection with a stream arrives in two parts: through the pipe, and as a message. */
	readonly #arriving = new Map<number, Arriving>();
	#pipe: SocketPipe | undefined;
	#isEnding = false;
	/** Present if the agent has TLS settings. */
	readonly #secure: SecureConnections | undefined;

	/** Further work of this thread, such as DNS (`handler/front-part.ts`). */
	readonly #parts: readonly ReturnType<StartPart>[];
	readonly #udp = createUdpReader(() => this.#outbox.send({ kind: "udp-busy" }));
	/** The parts send packets that they cannot answer to the main thread. */
	readonly #partsBacklog = new Backlog({
		ask: () => this.#outbox.send({ kind: "caught-up?" }),
		setFull: (isFull) => this.#udp.setHeld(isFull),
	});

	constructor(
		settings: FrontSettings,
		{
			port,
			secure,
			parts,
		}: {
			readonly port: NonNullable<typeof parentPort>;
			readonly secure: SecureConnections | undefined;
			readonly parts: readonly StartPart[];
		},
	) {
		this.#settings = settings;
		this.#secure = secure;
		this.#outbox = new Outbox(port);
		const versions = new VersionReader(settings.versions);
		this.#parts = parts.map((start, part) =>
			start({
				settings: settings.parts[part]?.settings,
				versions,
				send: (message) => {
					this.#outbox.send({ kind: "part", part, message });
					this.#partsBacklog.sent();
				},
			}),
		);
		this.#answers = new FrontAnswers({
			...{ versions, waits: settings.waits, clock: nodeClock, random: Math.random },
			send: (message) => this.#outbox.send(message),
			numberOf: (connection) => this.#given.get(connection)?.number ?? 0,
		});
		this.#routeOf = createQuickRoutes(settings.routes, settings.headerBytesMax);
		port.on("message", (messages: readonly ToFront[]) => {
			for (const message of messages) this.#receive(message);
		});
	}

	readonly #connections = createQuickConnections(
		{
			take: (request, exchange) => this.#take(request, exchange),
			repeat: (question, connection) => this.#repeat(question, connection),
			handOver: (connection, socket, stream) => this.#giveBack(connection, socket, stream),
			gone: (connection) => this.#outbox.send({ kind: "gone", connection: this.#forget(connection) }),
		},
		{ clock: nodeClock, limits: (workerData as FrontSettings).limits },
	);

	/** Returns a connection to the main thread, together with what was read of its next request. */
	#giveBack(from: QuickConnection, socket: Socket, stream: string | undefined): void {
		const connection = this.#forget(from);
		const gone = () => this.#outbox.send({ kind: "gone", connection });
		socket.on("error", () => socket.destroy());
		socket.once("close", gone);
		if (kindOf(connection).isSecure) {
			socket.off("close", gone);
			this.#openTunnel(connection, socket);
			return;
		}
		const pass = () => {
			if (socket.destroyed) return;
			socket.off("close", gone);
			// More of the request can have arrived while the answer was sent.
			const data = ownBytes((socket.read() as Buffer | null) ?? new Uint8Array());
			this.#outbox.send({ kind: "back", connection, data, stream });
			this.#pipe?.send(connection, socket, (again) => {
				again.destroy();
				gone();
			});
			socket.destroy();
		};
		// The rest of an earlier answer belongs to this socket.
		if (socket.writableLength === 0) pass();
		else socket.write("", pass);
	}

	/** Returns the content of a connection with TLS. This thread still has to encrypt it, so it can only end when the client has left. */
	#openTunnel(connection: number, client: Socket): void {
		const read = (client.read() as Buffer | null) ?? Buffer.alloc(0);
		const data = this.#isEnding && read.includes("\r\n") ? asLastRequest(read) : read;
		const gone = () => this.#outbox.send({ kind: "gone", connection });
		client.once("close", gone);
		this.#secure?.pass(client, (otherEnd) => {
			this.#outbox.send({ kind: "back", connection, data: ownBytes(data) });
			this.#pipe?.send(connection, otherEnd, (again) => {
				again.destroy();
				gone();
			});
			otherEnd.destroy();
		});
	}

	/** Returns each connection when it is not in use, or with its next request, because the main thread ends this one. */
	#empty(): void {
		this.#isEnding = true;
		this.#connections.releaseIdle();
		setTimeout(() => this.#empty(), emptyMs);
	}

	start(): void {
		openPipe(
			this.#settings.pipe,
			(pipe) => {
				this.#pipe = pipe;
			},
			{
				onSocket: (number, socket) => this.#accept(number, socket),
				onDatagrams: (part, socket) => {
					this.#parts[part]?.socket(socket);
					this.#udp.add(sharedSocket(socket));
				},
			},
		);
	}

	#accept(number: number, socket: Socket): void {
		const { isUsed, isSecure, hasStream } = kindOf(number);
		if (hasStream) {
			this.#acceptStream(number, { socket });
			return;
		}
		if (!isSecure) {
			this.#given.set(this.#connections.add(socket, isUsed), { number, misses: 0 });
			return;
		}
		const gone = () => this.#outbox.send({ kind: "gone", connection: number });
		socket.once("close", gone);
		socket.on("error", () => socket.destroy());
		this.#secure?.accept(socket, {
			done: (secured) => {
				socket.off("close", gone);
				const connection = this.#connections.add(secured);
				// It can return only as a tunnel, which is more expensive than answering here.
				connection.stays = true;
				this.#given.set(connection, { number, misses: 0 });
			},
			failed: (error) => this.#outbox.send({ kind: "unsafe", connection: number, error }),
		});
	}

	#acceptStream(number: number, part: Arriving): void {
		const { socket, stream } = { ...this.#arriving.get(number), ...part };
		if (socket === undefined || stream === undefined) {
			this.#arriving.set(number, part);
			return;
		}
		this.#arriving.delete(number);
		const connection = this.#connections.add(socket, true);
		this.#given.set(connection, { number, misses: 0 });
		connection.continueStream(stream);
	}

	#take(request: QuickRequest, exchange: QuickExchange): boolean {
		if ((this.#isEnding && !exchange.isContinued) || this.#routeOf(request) === undefined) return false;
		const { connection } = exchange;
		const isRead = request.method === "GET";
		if (isRead && this.#answers.join(request, exchange)) return true;
		// The main thread can answer this alone for less. But a connection with TLS cannot return as it is.
		const given = this.#given.get(connection) ?? { number: 0, misses: 0 };
		given.misses = Math.max(0, given.misses + 1 - connection.readsInRow);
		if (!(kindOf(given.number).isSecure || (isRead && given.misses <= missesMax))) return false;
		this.#answers.ask(request, exchange);
		return true;
	}

	/** Sends a known answer. Returns false if the thread does not know one. */
	#repeat(question: string, connection: QuickConnection): boolean {
		const startMs = performance.now();
		const path = this.#isEnding ? undefined : this.#answers.repeat(question, connection);
		if (path === undefined) return false;
		this.#count(path, performance.now() - startMs);
		return true;
	}

	#count(path: string, elapsedMs: number): void {
		const sum = this.#answered.get(path) ?? { count: 0, sumMs: 0 };
		sum.count++;
		sum.sumMs += elapsedMs;
		if (this.#answered.size === 0) setTimeout(() => this.#report(), reportMs);
		this.#answered.set(path, sum);
	}

	#report(): void {
		for (const [path, sum] of this.#answered) this.#outbox.send({ kind: "answered", path, ...sum });
		this.#answered.clear();
	}

	#receive(message: ToFront): void {
		if (message.kind === "alive?") this.#outbox.send({ kind: "alive" });
		else if (message.kind === "end") this.#empty();
		else if (message.kind === "release-half") this.#connections.releaseHalf();
		else if (message.kind === "continue") this.#acceptStream(message.connection, message);
		else if (message.kind === "part") this.#parts[message.part]?.receive(message.message);
		else if (message.kind === "udp-first") this.#udp.setFirst(message.isFirst);
		else if (message.kind === "udp-help") this.#udp.help();
		else if (message.kind === "caught-up") this.#partsBacklog.caughtUp();
		else if (message.kind === "tls") this.#secure?.replace(message.tls);
		else if (message.kind === "close") {
			if (message.which === "idle") this.#connections.closeIdleConnections();
			else this.#connections.closeAllConnections();
		} else this.#answers.receive(message);
	}

	/** Returns the number of a connection that this thread no longer has. */
	#forget(connection: QuickConnection): number {
		const number = this.#given.get(connection)?.number ?? 0;
		this.#given.delete(connection);
		return number;
	}
}

if (parentPort !== null) {
	const settings = workerData as FrontSettings;
	const { tls, parts } = settings;
	// Without HTTPS, the thread does not need the memory for it.
	const secure = tls && new (await import("./secure-connections.ts")).SecureConnections(tls);
	// Node ends the process if a UDP socket arrives in a thread that has not loaded this module. Without parts, it would only take memory.
	if (parts.length > 0) await import("node:dgram");
	const modules = await Promise.all(
		parts.map(({ program }) => import(program) as Promise<{ readonly start: StartPart }>),
	);
	new FrontThread(settings, { port: parentPort, secure, parts: modules.map(({ start }) => start) }).start();
}
