import type { IncomingHttpHeaders } from "node:http";
import { createTimeoutSignal } from "../async/timeout-signal.ts";
import { ByteQueue } from "../collections/byte-queue.ts";
import { type SendOptions, sendRequest } from "./send-request.ts";

export interface ExchangeResponse {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	/** At most `bytesMax` bytes of the body. */
	readonly body: Buffer;
	readonly text: string;
	/** Whether the body was longer than `bytesMax`. */
	readonly isTruncated: boolean;
}

/**
 * Sends one HTTP request without following redirects, and reads the response. `timeoutMs` limits the total time for
 * both.
 */
export async function exchange(
	url: URL,
	options: SendOptions & { readonly bytesMax: number },
): Promise<ExchangeResponse> {
	const { timeoutMs, bytesMax } = options;
	const timeout = createTimeoutSignal(options.signal, timeoutMs);

	try {
		const response = await sendRequest(url, { ...options, signal: timeout.signal });

		const chunks = new ByteQueue();
		for await (const chunk of response as AsyncIterable<Buffer>) {
			chunks.push(chunk);
			if (chunks.sizeBytes > bytesMax) break;
		}

		const { statusCode: status = 0, headers } = response;
		const isTruncated = chunks.sizeBytes > bytesMax;
		const body = chunks.takeAll().subarray(0, bytesMax);
		return { status, headers, body, text: body.toString(), isTruncated };
	} catch (error) {
		throw timeout.signal.aborted ? new Error(`no response within ${timeoutMs / 1_000} s`) : error;
	} finally {
		timeout.end();
	}
}

/**
 * Returns the time (in milliseconds since the Unix epoch) at which the `Retry-After` header allows a retry, but at most
 * `waitMsMax` from now. The header may hold a number of seconds or a date. Returns undefined if it is missing or
 * invalid.
 */
export function parseRetryAfter(
	{ headers }: Pick<ExchangeResponse, "headers">,
	nowMs: number,
	waitMsMax: number,
): number | undefined {
	const header = headers["retry-after"] ?? "";
	const atMs = /^\d+$/.test(header) ? nowMs + 1_000 * Number(header) : Date.parse(header);
	return Number.isNaN(atMs) ? undefined : Math.min(atMs, nowMs + waitMsMax);
}
