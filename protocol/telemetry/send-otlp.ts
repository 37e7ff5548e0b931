import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { exchange, parseRetryAfter } from "../../lib/fetch/exchange.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { OtlpDestination } from "./destinations.ts";
import { encodeRequest } from "./otlp-messages.ts";
import { describePartialSuccess, describeRejection } from "./otlp-response.ts";

const timeoutMs = 10_000;
/** Responses are truncated at this size. */
const responseBytesMax = 64 * 1024;
/** The longest `Retry-After` delay that we honor, so that a bogus value cannot stop us from ever sending again. */
const waitMsMax = 3_600_000;
/** The statuses after which OTLP allows a retry. */
const retryableStatuses: ReadonlySet<number> = new Set([429, 502, 503, 504]);

/** Sends one kind of data to one receiver. */
export interface OtlpSender {
	/**
	 * Sends a request whose `body` is in the JSON form. If the receiver rejects part of it, that is logged once. Fails
	 * with a connection error or with `TELEMETRY_REFUSED`, which is retryable if the receiver is merely busy.
	 */
	send(body: object, signal: AbortSignal): Promise<void>;
	/** Returns how much longer the receiver has asked us to wait (`Retry-After`). */
	waitMs(): number;
}

interface OtlpDependencies {
	readonly clock: Clock;
	readonly logger: Logger;
	/** The environment variables that can configure an HTTPS proxy (default: those of this process). */
	readonly variables?: Readonly<Record<string, string | undefined>>;
}

export function createOtlpSender(
	destination: OtlpDestination,
	kind: "metrics" | "traces",
	{ clock, logger, variables = process.env }: OtlpDependencies,
): OtlpSender {
	const url = new URL(`${destination.url}/v1/${kind}`);
	const isJson = destination.encoding === "json";
	const headers = { ...destination.headers, "content-type": isJson ? "application/json" : "application/x-protobuf" };
	// Use a proxy only for HTTPS. A receiver without TLS usually runs next to the program, where a proxy could not reach
	// it.
	const proxy = url.protocol === "https:" ? { variables } : {};
	const request = { method: "POST", headers, timeoutMs, bytesMax: responseBytesMax, ...proxy };

	let waitUntilMs = Number.NEGATIVE_INFINITY;
	let hasWarned = false;

	return {
		waitMs: () => Math.max(0, waitUntilMs - clock.monotonicMs()),
		async send(body, signal) {
			const bytes = isJson ? Buffer.from(JSON.stringify(body)) : encodeRequest(kind, body);
			const incoming = await exchange(url, { ...request, body: bytes, signal });
			const response = { contentType: incoming.headers["content-type"] ?? "", body: incoming.body };

			const { status: statusCode } = incoming;
			if (statusCode >= 300) {
				const retryable = retryableStatuses.has(statusCode);
				const nowMs = clock.nowMs();
				const retryAtMs = retryable ? parseRetryAfter(incoming, nowMs, waitMsMax) : undefined;
				waitUntilMs = clock.monotonicMs() + (retryAtMs ?? nowMs) - nowMs;
				const parts = [`${url.host} returned status ${statusCode}`, describeRejection(response)];
				throw new DiscoError("TELEMETRY_REFUSED", parts.filter((part) => part !== "").join(": "), { retryable });
			}

			const partial = describePartialSuccess(response);
			if (partial === undefined || hasWarned) return;
			hasWarned = true;
			logger.warn(`the receiver reported problems with some ${kind}`, { to: destination.url, answer: partial });
		},
	};
}
