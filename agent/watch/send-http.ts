import { createTimeoutSignal } from "../../lib/async/timeout-signal.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { sendRequest } from "../../lib/fetch/send-request.ts";

/** An HTTP endpoint that receives the results. */
export interface HttpHandler {
	/** An http or https URL. */
	readonly url: string;
	readonly method: string;
	/** Timeout for the whole request and response. */
	readonly timeoutMs: number;
	readonly headers: Readonly<Record<string, readonly string[]>>;
	/** Whether to verify the server's TLS certificate. */
	readonly verify: boolean;
}

/**
 * Sends a result as JSON, with the index in `X-Consul-Index`. Does not follow redirects, and ignores the body of the
 * response.
 *
 * Fails with `HANDLER_FAILED` if no response arrives in time or its status is not 2xx.
 */
export async function sendToHandler(
	handler: HttpHandler,
	change: { readonly json: string; readonly index: number },
	signal: AbortSignal,
): Promise<void> {
	const url = new URL(handler.url);
	const { method, timeoutMs, verify: verifies } = handler;
	const handlerError = (reason: string) =>
		new DiscoError("HANDLER_FAILED", `handler ${method} ${url.origin}${url.pathname}: ${reason}`);

	const body = Buffer.from(`${change.json}\n`);
	const headers = {
		...Object.fromEntries(Object.entries(handler.headers).map(([name, values]) => [name, [...values]])),
		"content-type": "application/json",
		"content-length": body.length,
		"x-consul-index": String(change.index),
	};

	const timeout = createTimeoutSignal(signal, timeoutMs);
	let status: number;
	try {
		const response = await sendRequest(url, { method, headers, body, verifies, timeoutMs, signal: timeout.signal });
		status = response.statusCode ?? 0;
		// Discard the body and ignore errors in it, because only the status matters.
		response.on("error", () => response.destroy()).resume();
	} catch (error) {
		if (signal.aborted) return;
		throw handlerError(timeout.signal.aborted ? `no response within ${timeoutMs} ms` : errorMessage(error));
	} finally {
		timeout.end();
	}

	if (status < 200 || status >= 300) throw handlerError(`returned status ${status}; expected 2xx`);
}
