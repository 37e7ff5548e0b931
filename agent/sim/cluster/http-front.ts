import { silentLogger } from "../../../lib/log/index.ts";
import type { ServerRights } from "../../access/guard/found-rights.ts";
import type { GuardedEndpoints } from "../../endpoints/index.ts";
import { AskedQuestions } from "../../http/front/asked-questions.ts";
import { Confirmations } from "../../http/front/confirmations.ts";
import { FrontAnswers } from "../../http/front/front-answers.ts";
import type { FromFront, ToFront } from "../../http/front/messages.ts";
import { ServerVersions, VersionReader } from "../../http/front/versions.ts";
import type { HttpServerOptions } from "../../http/handler/options.ts";
import { QuickConnection, type QuickParts } from "../../http/quick/quick-connection.ts";
import { createDispatcher, createQuickTake } from "../../http/server/listener.ts";
import { createOpenRequests } from "../../http/server/open-requests.ts";
import { OwnAnswers } from "../../http/server/own-answers.ts";
import type { AskedWorld } from "./clients.ts";
import type { StartedServer } from "./guests.ts";
import { type HttpAnswer, SimulatedSocket } from "./simulated-socket.ts";

/** Mistakes in the caches, to see whether the simulation finds them. */
export interface FrontSabotage {
	readonly reader?: Partial<Pick<VersionReader, "isConfirmed" | "changesNow">>;
	/** Time after which a change ends the answers that depend on it. */
	readonly countsAfterMs?: number;
}

/** An answer, and whether it was repeated without asking the server's state. */
export interface FrontAnswer extends HttpAnswer {
	readonly isRepeated: boolean;
}

/** Time between the two threads. One message of four comes while the other thread is busy. */
const passMsMax = { idle: 2, busy: 100 };
const waits = { waitDefaultMs: 300_000, waitMaxMs: 600_000 };

/** The functions of connections that stay where they are. No request is refused because of too much work. */
const connectionEnds: Omit<QuickParts, "take"> = {
	handOver: () => undefined,
	gone: () => undefined,
	headEnd: SimulatedSocket.headEnd,
	rest: () => undefined,
};

interface HttpFrontParts extends StartedServer {
	readonly endpoints: GuardedEndpoints;
	readonly rights: ServerRights | undefined;
	readonly sabotage: FrontSabotage;
}

/**
 * The HTTP API of a simulated server: the main thread, and a front thread that goes on while the main thread is stalled. Both remember answers with
 * the agent's own code. Only sockets and the messages between the threads are simulated.
 */
export class HttpFront {
	readonly #world: AskedWorld;
	readonly #parts: HttpFrontParts;
	readonly #take: ReturnType<typeof createQuickTake>;
	readonly #ownAnswers: OwnAnswers;
	readonly #questions: AskedQuestions;
	readonly #answers: FrontAnswers;
	readonly #confirmations: Confirmations;
	/** Arrival time of the last message to each thread. Messages keep their order. */
	readonly #arrivals = { main: 0, front: 0 };

	constructor(world: AskedWorld, parts: HttpFrontParts) {
		this.#world = world;
		this.#parts = parts;
		const { clock, store, leadership, log, sabotage } = parts;
		const nowMs = () => Math.floor(world.clock.monotonicMs()) | 0;
		const versions = new ServerVersions(store, nowMs);
		const { memory, writer } = versions.open();
		const { countsAfterMs } = sabotage;
		if (countsAfterMs !== undefined)
			store.listen((...change) => void clock.after(countsAfterMs, () => writer.changed(...change)));
		const options = optionsOf(parts);
		const { front } = options;
		// `Turns` needs the event loop, which the simulation does not use.
		const dispatcher = { ...dispatcherOf(options), turns: { next: async () => undefined } };
		this.#take = createQuickTake(options, dispatcher);
		this.#ownAnswers = new OwnAnswers({ front, versions, clock, logger: silentLogger, timerOf: () => () => undefined });
		this.#questions = new AskedQuestions({
			...{ versions: writer, take: this.#take, routeOf: ({ path }) => path, logger: silentLogger },
			send: (message) => this.#toFront(message),
		});
		const confirm = () => writer.confirm(log.state().knownLeader && leadership.leads());
		this.#confirmations = new Confirmations({ clock, confirm, afterTimers: (act) => void clock.after(0, act) });
		leadership.observe(() => {
			versions.rulesChanged();
			confirm();
		});
		const reader = Object.assign(new VersionReader(memory, nowMs), sabotage.reader);
		this.#answers = new FrontAnswers({
			...{ versions: reader, waits, clock: world.clock, random: () => world.random.next() },
			send: (message) => this.#toMain(message),
			numberOf: () => 0,
		});
	}

	/** Reads from the front thread, or from the main thread. Returns undefined if the server does not answer in time. */
	async read(url: string, { token = "", timeoutMs, isFront }: ReadParts): Promise<FrontAnswer | undefined> {
		let isRepeated = false;
		const noted = (found: boolean) => {
			isRepeated = found;
			return found;
		};
		const socket = new SimulatedSocket();
		const parts: QuickParts = isFront
			? {
					...connectionEnds,
					repeat: (question, connection) => noted(this.#answers.repeat(question, connection) !== undefined),
					take: (request, exchange) => {
						if (!this.#answers.join(request, exchange)) this.#answers.ask(request, exchange);
						return true;
					},
				}
			: {
					...connectionEnds,
					repeat: (question, connection) => noted(this.#ownAnswers.repeat(question, connection)),
					take: (request, exchange, destroy) => {
						this.#ownAnswers.watch(request, exchange);
						return this.#take(request, exchange, destroy);
					},
				};
		new QuickConnection(socket.socket, parts);
		const answer = await new Promise<HttpAnswer | undefined>((resolve) => {
			const timer = this.#world.clock.after(timeoutMs, () => {
				socket.onAnswer = undefined;
				socket.emit("close");
				resolve(undefined);
			});
			socket.onAnswer = (given) => {
				timer.cancel();
				resolve(given);
			};
			socket.request(url, token);
		});
		return answer && { ...answer, isRepeated };
	}

	/** Returns the answer of the state, without any cache. */
	readState(url: string, token = ""): Promise<HttpAnswer | undefined> {
		const socket = new SimulatedSocket();
		new QuickConnection(socket.socket, { ...connectionEnds, take: this.#take });
		return new Promise((resolve) => {
			socket.onAnswer = resolve;
			socket.request(url, token);
		});
	}

	#toMain(message: FromFront): void {
		const client = { remoteAddress: "10.2.2.2", remotePort: 40_000 };
		this.#parts.clock.after(this.#passMs("main"), () => {
			this.#confirmations.isActive();
			if (message.kind === "request") this.#questions.take(message, client);
			else if (message.kind === "cancel") this.#questions.cancel(message.request);
		});
	}

	#toFront(message: ToFront): void {
		this.#world.clock.after(this.#passMs("front"), () => {
			if (message.kind === "answer" || message.kind === "drop") this.#answers.receive(message);
		});
	}

	#passMs(to: "main" | "front"): number {
		const nowMs = this.#world.clock.monotonicMs();
		const maxMs = this.#world.chance(0.25) ? passMsMax.busy : passMsMax.idle;
		this.#arrivals[to] = Math.max(this.#arrivals[to], nowMs + this.#world.between(0, maxMs));
		return this.#arrivals[to] - nowMs;
	}
}

interface ReadParts {
	readonly token?: string;
	readonly timeoutMs: number;
	readonly isFront: boolean;
}

type FrontedOptions = HttpServerOptions & Required<Pick<HttpServerOptions, "front">>;

function dispatcherOf(options: HttpServerOptions): ReturnType<typeof createDispatcher> {
	return createDispatcher(options, createOpenRequests(), () => ({ rpc: undefined, https: undefined }));
}

function optionsOf({ endpoints, rights, store, clock, leadership, log, server }: HttpFrontParts): FrontedOptions {
	return {
		config: { listen: [], nodeName: server.id, datacenter: "dc1", pretty: false, scriptChecks: false, compat: false },
		endpoints,
		rights,
		// Requests for the agent itself are not simulated.
		local: {} as HttpServerOptions["local"],
		self: () => ({}),
		reload: async () => undefined,
		leave: async () => undefined,
		front: {
			threadCount: 1,
			store,
			mayAnswer: () => log.state().knownLeader && leadership.leads(),
			onLeadership: (changed) => leadership.observe(changed),
			hasLastingRights: (token) => rights === undefined || isLasting(rights, token),
		},
		logger: silentLogger,
		clock,
	};
}

function isLasting(rights: ServerRights, token: string): boolean {
	try {
		const found = rights.rightsOf(token);
		return !(found instanceof Promise) && found.expiresMs === Number.POSITIVE_INFINITY;
	} catch {
		return false;
	}
}
