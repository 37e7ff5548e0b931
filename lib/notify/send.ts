import type { NotifyResult } from "../api/index.ts";
import { errorCode } from "../errors.ts";
import { exchange, type Reply, retryAtMsOf } from "../fetch/exchange.ts";
import type { SendOptions } from "../fetch/send-request.ts";
import { type Message, payloadOf } from "./message.ts";
import type { Receiver } from "./receivers.ts";

const timeoutMs = 10_000;
const waitMsMax = 3_600_000;

/** Says why a receiver did not get a message. */
export interface SendFailure {
	/** It has no text of the receiver or of Node, because these may repeat the URL. */
	readonly reason: string;
	/** The shortest wait before another attempt; undefined if that would fail, too. */
	readonly waitMs: number | undefined;
}

type Dependencies = Pick<SendOptions, "variables" | "signal">;

/** Makes one attempt. Returns undefined if the receiver has accepted the message. */
export async function sendMessage(
	{ kind, url }: Receiver,
	message: Message,
	deps: Dependencies,
): Promise<SendFailure | undefined> {
	const target = new URL(url);
	// Discord otherwise reports success before it has stored the message.
	if (kind === "discord") target.searchParams.set("wait", "true");
	try {
		const options = { ...deps, ...payloadOf(kind, message), method: "POST", timeoutMs, bytesMax: 4_096 };
		return failureOf(await exchange(target, options));
	} catch (error) {
		if (error instanceof URIError) return { reason: "write % in its password as %25", waitMs: undefined };
		const code = errorCode(error);
		return { reason: code === undefined ? "it did not answer" : `the connection failed (${code})`, waitMs: 0 };
	}
}

function failureOf(reply: Reply): SendFailure | undefined {
	const { status, text } = reply;
	if (status >= 200 && status < 300) return undefined;
	const reason = `it answered with status ${status}`;
	if (status < 400) return { reason: `${reason}; give the URL to which it redirects`, waitMs: undefined };
	if (status < 500 && status !== 408 && status !== 429)
		return { reason: `${reason}; check the URL, its prefix and its credentials`, waitMs: undefined };
	const nowMs = Date.now();
	const ofHeaderMs = (retryAtMsOf(reply, nowMs, waitMsMax) ?? nowMs) - nowMs;
	const ofDiscordMs = 1_000 * Number(/"retry_after":\s*(\d+(?:\.\d+)?)/.exec(text)?.[1] ?? 0);
	return { reason, waitMs: Math.min(Math.max(ofHeaderMs, ofDiscordMs), waitMsMax) };
}

/** Sends the sample of `disco notify test` to all receivers. */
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
