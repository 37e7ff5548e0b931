import { errorCode } from "../../lib/errors.ts";
import { type ExchangeResponse, exchange, parseRetryAfter } from "../../lib/fetch/exchange.ts";
import type { SendOptions } from "../../lib/fetch/send-request.ts";
import type { NotifyResult } from "../../protocol/api/index.ts";
import { formatPayload, type Message } from "./message.ts";
import type { Receiver } from "./receivers.ts";

const timeoutMs = 10_000;
/** The longest delay that a receiver can request before a retry. */
const waitMsMax = 3_600_000;

/** Describes why a message could not be delivered. */
export interface SendFailure {
	/** Never includes text from the receiver or from Node, because that could contain the secret URL. */
	readonly reason: string;
	/** The minimum delay before a retry, or undefined if a retry would fail too. */
	readonly waitMs: number | undefined;
}

type Dependencies = Pick<SendOptions, "variables" | "signal">;

/** Makes one attempt to deliver a message. Returns undefined if the receiver accepted it. */
export async function sendMessage(
	{ kind, url }: Receiver,
	message: Message,
	deps: Dependencies,
): Promise<SendFailure | undefined> {
	const target = new URL(url);
	// Without this parameter, Discord reports success before it has stored the message.
	if (kind === "discord") target.searchParams.set("wait", "true");

	try {
		const options = { ...deps, ...formatPayload(kind, message), method: "POST", timeoutMs, bytesMax: 4_096 };
		return classifyResponse(await exchange(target, options));
	} catch (error) {
		if (error instanceof URIError)
			return { reason: "the URL's password contains an invalid escape; encode % as %25", waitMs: undefined };
		const code = errorCode(error);
		return {
			reason: code === undefined ? "the receiver did not respond" : `the connection failed (${code})`,
			waitMs: 0,
		};
	}
}

/**
 * Returns undefined if the response means success. Otherwise it describes the failure, and whether a retry can help.
 */
function classifyResponse(reply: ExchangeResponse): SendFailure | undefined {
	const { status, text } = reply;
	if (status >= 200 && status < 300) return undefined;

	const reason = `the receiver returned status ${status}`;
	if (status < 400) return { reason: `${reason}; use the URL that it redirects to`, waitMs: undefined };
	// A client error is permanent, except for 408 (Request Timeout) and 429 (Too Many Requests).
	if (status < 500 && status !== 408 && status !== 429)
		return { reason: `${reason}; check the URL, its prefix and its credentials`, waitMs: undefined };

	// The receiver can request a delay in the `Retry-After` header. Discord also puts one, in seconds, into the body.
	const nowMs = Date.now();
	const headerWaitMs = (parseRetryAfter(reply, nowMs, waitMsMax) ?? nowMs) - nowMs;
	const discordWaitMs = 1_000 * Number(/"retry_after":\s*(\d+(?:\.\d+)?)/.exec(text)?.[1] ?? 0);
	return { reason, waitMs: Math.min(Math.max(headerWaitMs, discordWaitMs), waitMsMax) };
}

/** Sends the test message of `disco notify test` to all receivers. */
export function sendSample(
	receivers: readonly Receiver[],
	node: string,
	deps: Dependencies,
): Promise<readonly NotifyResult[]> {
	return Promise.all(
		receivers.map(async (receiver) => {
			const failure = await sendMessage(receiver, { Node: node, Changes: [], LeftOut: 0 }, deps);
			return { Receiver: receiver.name, Error: failure?.reason ?? "" };
		}),
	);
}
