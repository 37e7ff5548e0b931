import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { text } from "node:stream/consumers";
import { connectionOptions, judge, type Outcome, reasonOf, type Site } from "./site.ts";

/**
 * Posts orders over one HTTP/2 connection. It retries only what browsers retry: a request that the server declined with
 * GOAWAY before reading it.
 */
export class Http2Browser {
	readonly #site: Site;
	#session: ClientHttp2Session | undefined;

	constructor(site: Site) {
		this.#site = site;
	}

	async visit(patienceMs: number, order: string): Promise<Outcome> {
		const signal = AbortSignal.timeout(patienceMs);

		for (;;) {
			try {
				return await this.#post(signal, order);
			} catch (error) {
				if (signal.aborted) return { failure: "gave up" };
				if (!String(error).includes("NGHTTP2_REFUSED_STREAM")) return { failure: reasonOf(error) };
			}
		}
	}

	close(): void {
		this.#session?.destroy();
	}

	async #post(signal: AbortSignal, order: string): Promise<Outcome> {
		const { host, pathname } = new URL(this.#site.url);
		const fields = { ":method": "POST", ":authority": host, ":path": pathname, "x-order": order };
		const stream = this.#connect().request(fields, { signal }).end(order);

		// A stream whose connection is lost can close without a response and without an error.
		const closed = once(stream, "close").then(() => Promise.reject(new Error("closed without a response")));
		const [headers] = await Promise.race([once(stream, "response"), closed]);
		const body = await text(stream);

		const isShort = Buffer.byteLength(body) < Number(headers["content-length"] ?? 0);
		return isShort ? { failure: "incomplete response" } : judge(this.#site, headers[":status"], headers, body);
	}

	#connect(): ClientHttp2Session {
		if (this.#session !== undefined && !this.#session.closed && !this.#session.destroyed) return this.#session;

		const { host, port, ...options } = connectionOptions(this.#site);
		const session = connect(`https://${host}:${port}`, options);
		// Each open request gets the session's error too, and reports it.
		session.on("error", () => session.destroy());
		this.#session = session;
		return session;
	}
}
