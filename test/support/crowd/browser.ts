import { once } from "node:events";
import { Agent as HttpAgent, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { text } from "node:stream/consumers";
import { beginRequest, isSecure, judge, type Outcome, reasonOf, type Site } from "./site.ts";

/**
 * The way in which a visitor uses connections:
 *
 * - `fresh` opens one for each request.
 * - `kept` reuses them, and never retries.
 * - `idle` reuses them, and retries a GET like a browser if the server closed the connection without a response.
 */
type Habit = "fresh" | "kept" | "idle";

const redirectsMax = 5;
const redirectStatuses = new Set([301, 302, 303, 307, 308]);

/** An HTTP/1.1 client for one site. It keeps cookies, follows redirects within the site, and gives up after a while. */
export class Browser {
	readonly #site: Site;
	readonly #habit: Habit;
	readonly #orderMethod: string;
	readonly #agent: HttpAgent;
	readonly #cookies = new Map<string, string>();

	constructor(site: Site, habit: Habit, orderMethod = "POST") {
		this.#site = site;
		this.#habit = habit;
		this.#orderMethod = orderMethod;

		// The connections take turns, so that none of them stays unused until a proxy's timeout.
		const options = { keepAlive: habit !== "fresh", maxFreeSockets: 16, scheduling: "fifo" } as const;
		this.#agent = isSecure(site) ? new HttpsAgent({ ...options, maxCachedSessions: 0 }) : new HttpAgent(options);
	}

	/** Gets the site's page, or posts an order to it. */
	async visit(patienceMs: number, order?: string): Promise<Outcome> {
		const signal = AbortSignal.timeout(patienceMs);
		try {
			return await this.#followRedirects(signal, order);
		} catch (error) {
			return { failure: signal.aborted ? "gave up" : reasonOf(error) };
		}
	}

	close(): void {
		this.#agent.destroy();
	}

	async #followRedirects(signal: AbortSignal, order: string | undefined): Promise<Outcome> {
		let url = new URL(this.#site.url);

		for (let redirects = 0; redirects <= redirectsMax; redirects++) {
			const response = await this.#send(url, signal, order);
			const body = await text(response).catch((cause: unknown) => {
				throw new Error("incomplete response", { cause });
			});

			const { statusCode: status = 0, headers } = response;
			const isRedirect = order === undefined && redirectStatuses.has(status);
			if (!isRedirect || headers.location === undefined) return judge(this.#site, status, headers, body);

			// A redirect can come from a proxy, but not from another service.
			const hop = judge(this.#site, status, headers, body, status);
			if (hop.responder !== undefined && hop.failure !== undefined) return hop;

			const next = new URL(headers.location, url);
			if (next.origin !== url.origin) return { status, failure: `redirected to ${next.origin}` };
			url = next;
		}
		return { failure: "redirect loop" };
	}

	async #send(url: URL, signal: AbortSignal, order: string | undefined): Promise<IncomingMessage> {
		const cookie = [...this.#cookies.values()].join("; ");
		const request = beginRequest(this.#site, {
			method: order === undefined ? "GET" : this.#orderMethod,
			path: url.pathname + url.search,
			headers: { ...(cookie !== "" && { cookie }), ...(order !== undefined && { "x-order": order }) },
			agent: this.#agent,
			signal,
		});

		try {
			const [response] = (await once(request.end(order), "response")) as [IncomingMessage];
			request.on("error", (error) => response.destroy(error));
			this.#keepCookies(response);
			return response;
		} catch (error) {
			const wasClosed = request.reusedSocket && ["ECONNRESET", "EPIPE"].includes(reasonOf(error));
			if (wasClosed && this.#habit === "idle" && order === undefined) return this.#send(url, signal, order);
			throw error;
		}
	}

	#keepCookies({ headers }: IncomingMessage): void {
		for (const line of headers["set-cookie"] ?? []) {
			const [pair = ""] = line.split(";");
			this.#cookies.set(pair.slice(0, pair.indexOf("=")), pair);
		}
	}
}
