import { type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import type { Clock } from "../env/index.ts";
import { DiscoError } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import type { OtlpDestination } from "../telemetry-destinations.ts";
import { clientTls } from "../tls/index.ts";
import { explanationOf, partialSuccessOf, retryAfterMs } from "./otlp-answer.ts";
import { metricsRequest, tracesRequest } from "./otlp-messages.ts";
import { encodeMessage } from "./protobuf.ts";

const timeoutMs = 10_000;
/** The rest of a longer answer is not read. */
const answerBytesMax = 64 * 1024;
/** A wrong `Retry-After` must not end all sending. */
const waitMsMax = 3_600_000;
/** The statuses after which OTLP allows to repeat a request. */
const temporary: ReadonlySet<number> = new Set([429, 502, 503, 504]);
const messages = { metrics: metricsRequest, traces: tracesRequest } as const;

/** Sends one kind of data to one receiver. */
export interface OtlpSender {
	/**
	 * Sends a request; `body` is in the JSON form. If the receiver rejects a part of it, that is logged once. Fails with
	 * `TELEMETRY_REFUSED`, which is retryable if the receiver is only busy, or with the error of the connection.
	 */
	send(body: object, signal: AbortSignal): Promise<void>;
	/** Returns how much longer the receiver wants no requests (`Retry-After`). */
	waitMs(): number;
}

export function createOtlpSender(
	destination: OtlpDestination,
	kind: keyof typeof messages,
	{ clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): OtlpSender {
	const url = new URL(`${destination.url}/v1/${kind}`);
	const isJson = destination.encoding === "json";
	const headers = { ...destination.headers, "content-type": isJson ? "application/json" : "application/x-protobuf" };
	let untilMs = Number.NEGATIVE_INFINITY;
	let hasWarned = false;
	return {
		waitMs: () => Math.max(0, untilMs - clock.monotonicMs()),
		async send(body, signal) {
			const bytes = isJson ? Buffer.from(JSON.stringify(body)) : encodeMessage(messages[kind], body);
			const incoming = await post(url, { headers, bytes, signal });
			const answer = { contentType: incoming.headers["content-type"] ?? "", body: await beginningOf(incoming) };
			const { statusCode = 0 } = incoming;
			if (statusCode >= 300) {
				const retryable = temporary.has(statusCode);
				const waitMs = retryable ? retryAfterMs(incoming.headers["retry-after"], clock.nowMs()) : 0;
				untilMs = clock.monotonicMs() + Math.min(waitMs, waitMsMax);
				const parts = [`${url.host} answered with status ${statusCode}`, explanationOf(answer)];
				throw new DiscoError("TELEMETRY_REFUSED", parts.filter((part) => part !== "").join(": "), { retryable });
			}
			const partial = partialSuccessOf(answer);
			if (partial === undefined || hasWarned) return;
			hasWarned = true;
			logger.warn(`the receiver has objections to some ${kind}`, { to: destination.url, answer: partial });
		},
	};
}

function post(
	url: URL,
	{ headers, bytes, signal }: { readonly headers: object; readonly bytes: Buffer; readonly signal: AbortSignal },
): Promise<IncomingMessage> {
	const isTls = url.protocol === "https:";
	return new Promise((resolve, reject) => {
		const options = {
			method: "POST",
			headers: { ...headers, "content-length": bytes.length },
			timeout: timeoutMs,
			signal,
		};
		const request = isTls
			? requestHttps(url, { ...options, ...clientTls() }, resolve)
			: requestHttp(url, options, resolve);
		request.once("timeout", () =>
			request.destroy(new Error(`${url.host} did not answer within ${timeoutMs / 1000} s`)),
		);
		request.on("error", reject);
		request.end(bytes);
	});
}

async function beginningOf(incoming: AsyncIterable<Buffer>): Promise<Buffer> {
	const chunks: Buffer[] = [];
	let size = 0;
	for await (const chunk of incoming) {
		chunks.push(chunk);
		size += chunk.length;
		if (size >= answerBytesMax) break;
	}
	return Buffer.concat(chunks);
}
