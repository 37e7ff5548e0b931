import type { Logger } from "../../../lib/log/index.ts";
import { parseHead, type QuickHead, type QuickRequest } from "../quick/quick-request.ts";
import { FrontExchange } from "./front-exchange.ts";
import type { AboutRequest, FromFront } from "./messages.ts";
import type { VersionWriter } from "./versions.ts";

/** Limits the header lines whose parsed form is remembered. Most clients always send the same ones. */
const headsMax = 1_000;

export interface AskedQuestionsParts {
	readonly versions: VersionWriter;
	/** Answers a request, or returns false. */
	readonly take: (request: QuickRequest, exchange: FrontExchange, destroy: () => void) => boolean;
	/** Returns the path of a request's route. */
	readonly routeOf: (request: QuickRequest) => string;
	readonly send: (message: AboutRequest) => void;
	readonly logger: Logger;
}

/** The requests that a front thread has sent to the main thread, and that are not answered yet. */
export class AskedQuestions {
	readonly #parts: AskedQuestionsParts;
	/** By the thread's number for them. */
	readonly #exchanges = new Map<number, FrontExchange>();
	readonly #heads = new Map<string, QuickHead>();

	constructor(parts: AskedQuestionsParts) {
		this.#parts = parts;
	}

	/** Answers a request later. `client` is undefined if its connection is closed. */
	take(
		message: Omit<FromFront & { readonly kind: "request" }, "kind" | "connection">,
		client: { readonly remoteAddress?: string | undefined; readonly remotePort?: number | undefined } | undefined,
	): void {
		const { request: number, method, url, search, lines, body } = message;
		const { versions, take, routeOf, send, logger } = this.#parts;
		const head = this.#headOf(lines);
		const drop = () => {
			this.#exchanges.delete(number);
			send({ kind: "drop", request: number });
		};
		if (client === undefined || head === undefined) {
			drop();
			return;
		}
		const { remoteAddress = "", remotePort = 0 } = client;
		const question = url.indexOf("?");
		const request: QuickRequest = {
			method,
			url,
			path: question < 0 ? url : url.slice(0, question),
			search,
			head,
			body: body ?? new Uint8Array(),
			hasBody: body !== undefined,
			sizeBytes: 0,
		};
		const [rulesBefore, changesBefore] = [versions.rulesNow(), versions.changesNow()];
		const exchange = new FrontExchange(request, {
			remoteAddress,
			remotePort,
			answer: (answerHead, answerBody, { notes, isRepeatable }) => {
				this.#exchanges.delete(number);
				const stamp = isRepeatable && notes !== undefined ? versions.stampOf(notes, rulesBefore) : undefined;
				send({
					...{ kind: "answer", request: number, head: answerHead, body: answerBody },
					repeat: stamp && { stamp, path: routeOf(request) },
					changes: (notes?.changes ?? changesBefore) | 0,
				});
			},
			stream: (part, isShareable) => {
				if (part !== undefined) send({ kind: "stream-part", request: number, part, isShareable });
				else if (this.#exchanges.delete(number)) send({ kind: "stream-end", request: number });
			},
		});
		this.#exchanges.set(number, exchange);
		if (take(request, exchange, drop)) return;
		logger.error("a front thread sent a request that belongs to node:http", { method });
		drop();
	}

	/** Sends the next part of a stream when it is ready. */
	more(request: number): void {
		this.#exchanges.get(request)?.more();
	}

	cancel(request: number): void {
		const exchange = this.#exchanges.get(request);
		this.#exchanges.delete(request);
		exchange?.gone();
	}

	cancelAll(): void {
		for (const request of [...this.#exchanges.keys()]) this.cancel(request);
	}

	#headOf(lines: string): QuickHead | undefined {
		const known = this.#heads.get(lines);
		if (known !== undefined) return known;
		const head = parseHead(lines);
		if (this.#heads.size >= headsMax) this.#heads.clear();
		if (head !== undefined) this.#heads.set(lines, head);
		return head;
	}
}
