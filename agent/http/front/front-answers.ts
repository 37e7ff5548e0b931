import type { Clock } from "../../../lib/env/index.ts";
import type { QuickConnection, QuickExchange } from "../quick/quick-connection.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import { isQuickStream } from "../quick/quick-routes.ts";
import { type KnownAnswer, KnownAnswers } from "./known-answers.ts";
import { type AboutRequest, type FromFront, type FrontSettings, type MainAnswer, ownBytes } from "./messages.ts";
import { Polls } from "./polls.ts";
import { Streams } from "./streams.ts";
import type { VersionReader } from "./versions.ts";

/** A request that the main thread is answering. */
interface Asked {
	/** The request as it was received, if it can be recognized by that. */
	readonly question: string | undefined;
	readonly onAnswer: (answer: MainAnswer | undefined) => void;
}

interface FrontAnswersParts {
	readonly versions: VersionReader;
	readonly waits: FrontSettings["waits"];
	readonly clock: Clock;
	readonly random: () => number;
	/** Sends a message to the main thread. */
	readonly send: (message: FromFront) => void;
	/** Returns the main thread's number for a connection. */
	readonly numberOf: (connection: QuickConnection) => number;
}

/** The answers of a front thread: it repeats those that it knows, and asks the main thread for all others. */
export class FrontAnswers {
	readonly #parts: FrontAnswersParts;
	readonly #known: KnownAnswers<KnownAnswer & { readonly path: string }>;
	readonly #asked = new Map<number, Asked>();
	readonly #polls: Polls;
	readonly #streams: Streams;
	#lastRequest = 0;

	constructor(parts: FrontAnswersParts) {
		const { versions, waits, clock, random } = parts;
		this.#parts = parts;
		this.#known = new KnownAnswers((stamp) => versions.isCurrent(stamp));
		this.#polls = new Polls({
			...{ versions, waits, clock, random, deliver },
			ask: (request, exchange, search, onAnswer) => this.#ask(request, exchange, search, onAnswer),
			cancel: (request) => this.#cancel(request),
		});
		this.#streams = new Streams({
			versions,
			send: parts.send,
			ask: (request, lines, connection) => this.#sendRequest(request, { search: request.search, lines }, connection),
		});
	}

	/** Sends a known answer, and returns the path of its route. Returns undefined if the thread does not know one. */
	repeat(question: string, connection: QuickConnection): string | undefined {
		const known = this.#known.find(question);
		if (known === undefined) return undefined;
		connection.write(known.head, known.body);
		return known.path;
	}

	/** Answers a blocking query or an event stream together with others. Returns false if the request does not wait. */
	join(request: QuickRequest, exchange: QuickExchange): boolean {
		if (!isQuickStream(request)) return this.#polls.join(request, exchange);
		this.#streams.add(request, exchange);
		return true;
	}

	/** Lets the main thread answer a request. */
	ask(request: QuickRequest, exchange: QuickExchange): void {
		const number = this.#ask(request, exchange, request.search, (answer) => deliver(exchange, answer));
		exchange.onGone(() => this.#cancel(number));
	}

	/** Receives the main thread's answer. */
	receive(message: AboutRequest): void {
		if (this.#streams.receive(message)) return;
		const asked = this.#asked.get(message.request);
		if (asked === undefined) return;
		this.#asked.delete(message.request);
		if (message.kind !== "answer") {
			asked.onAnswer(undefined);
			return;
		}
		const { head, body: given, changes, repeat } = message;
		const sent = { head: "", end: "", bytes: undefined };
		const body = given && { ...given, contentType: "", isCompressed: false, sent };
		if (repeat !== undefined && asked.question !== undefined)
			this.#known.set(asked.question, { ...repeat, head, body });
		asked.onAnswer({ head, body, changes });
	}

	/** Sends a request to the main thread, and returns its number. */
	#ask(request: QuickRequest, exchange: QuickExchange, search: string, onAnswer: Asked["onAnswer"]): number {
		const number = this.#sendRequest(request, { search, lines: request.head.lines }, exchange.connection);
		this.#asked.set(number, { question: exchange.question, onAnswer });
		return number;
	}

	#sendRequest(
		{ method, url, hasBody, body }: QuickRequest,
		{ search, lines }: { readonly search: string; readonly lines: string },
		connection: QuickConnection,
	): number {
		const { send, numberOf } = this.#parts;
		const number = ++this.#lastRequest;
		send({
			...{ kind: "request", request: number, connection: numberOf(connection) },
			...{ method, url, search, lines, body: hasBody ? ownBytes(body) : undefined },
		});
		return number;
	}

	#cancel(request: number): void {
		if (this.#asked.delete(request)) this.#parts.send({ kind: "cancel", request });
	}
}

/** Sends an answer, or closes the connection of a request that failed. */
function deliver({ connection, isGone }: QuickExchange, answer: MainAnswer | undefined): void {
	if (isGone) return;
	if (answer === undefined) connection.destroy();
	else connection.write(answer.head, answer.body);
}
