import { request as httpRequest } from "node:http";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { createLimit } from "../../lib/limit.ts";

/** An HTTP endpoint that receives the results. */
export interface HttpHandler {
	/** An http or https URL. */
	readonly url: string;
	readonly method: string;
	/** Limit for the whole exchange. */
	readonly timeoutMs: number;
	readonly headers: Readonly<Record<string, readonly string[]>>;
	readonly verify: boolean;
}

/**
 * Sends a result as JSON, with the index in `X-Consul-Index`. Does not follow redirects, and ignores the body of the response.
 *
 * Fails with `HANDLER_FAILED` if no response arrives in time or its status is not 2xx.
 */
export async function sendToHandler(
	handler: HttpHandler,
	change: { readonly json: string; readonly index: number },
	signal: AbortSignal,
): Promise<void> {
	const url = new URL(handler.url);
	const start = url.protocol === "https:" ? (await import("node:https")).request : httpRequest;
	const tls = url.protocol === "https:" ? (await import("../../lib/tls/client.ts")).clientTls() : {};
	const body = Buffer.from(`${change.json}\n`);
	const failed = (reason: string) =>
		new DiscoError("HANDLER_FAILED", `handler ${handler.method} ${url.origin}${url.pathname}: ${reason}`);
	const limit = createLimit(signal, handler.timeoutMs);
	await new Promise<void>((resolve, reject) => {
		const outgoing = start(url, {
			...tls,
			method: handler.method,
			signal: limit.signal,
			headers: {
				...handler.headers,
				"content-type": "application/json",
				"content-length": body.length,
				"x-consul-index": String(change.index),
			},
			...(handler.verify ? {} : { rejectUnauthorized: false }),
		});
		outgoing.on("response", (incoming) => {
			const status = incoming.statusCode ?? 0;
			incoming.resume();
			incoming.on("error", () => {});
			if (status >= 200 && status < 300) resolve();
			else reject(failed(`answered ${status}, not 2xx`));
		});
		// For a 101 response, Node emits no other event than this one.
		outgoing.on("close", () => reject(failed("the connection was closed without an answer")));
		outgoing.on("error", (error) => {
			if (signal.aborted) resolve();
			else if (error.name === "TimeoutError" || error.name === "AbortError")
				reject(failed(`no answer within ${handler.timeoutMs} ms`));
			else reject(failed(errorMessage(error)));
		});
		outgoing.end(body);
	})
		.catch((error: unknown) => {
			// Node throws immediately for some invalid methods and headers.
			throw error instanceof DiscoError ? error : failed(errorMessage(error));
		})
		.finally(limit.end);
}
