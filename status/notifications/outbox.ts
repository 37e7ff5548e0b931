import { backoffMs } from "../../lib/async/backoff.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Change, Message } from "./message.ts";
import type { SendFailure } from "./send.ts";

/** The maximum number of queued changes. Additional changes are dropped, and the next message says how many. */
const changesMax = 200;
/**
 * The rate limit is a token bucket: up to `burstMax` messages can be sent in a row, and one more is allowed every
 * `refillMs`. That is at most 226 messages a day, which stays below ntfy.sh's limit of 250.
 */
const burstMax = 20;
const refillMs = 420_000;
/**
 * The delay before a retry. ntfy sends no `Retry-After` header, but allows another request after 5 seconds, hence
 * `firstMs`. Slack allows one request per second.
 */
const retryDelay = { firstMs: 5_000, maxMs: 300_000 };

interface Dependencies {
	readonly name: string;
	readonly send: (content: Omit<Message, "Node">) => Promise<SendFailure | undefined>;
	/** Called once the receiver has accepted or rejected all changes. */
	readonly onEmpty: () => void;
	readonly clock: Clock;
	readonly logger: Pick<Logger, "info" | "warn" | "error">;
	readonly signal: AbortSignal;
}

/** Returns a function that queues changes for one receiver. Changes that have to wait are combined into one message. */
export function createOutbox({
	name,
	send,
	onEmpty,
	clock,
	logger,
	signal,
}: Dependencies): (changes: readonly Change[]) => void {
	let queue: readonly Change[] = [];
	let leftOut = 0;
	let isSending = false;
	/** The time at which the token bucket will be full again. */
	let refilledAtMs = 0;

	function enqueue(older: readonly Change[], newer: readonly Change[]): void {
		queue = [...older, ...newer.slice(0, changesMax)].slice(-changesMax);
		leftOut += older.length + newer.length - queue.length;
	}

	async function sendAll(): Promise<void> {
		isSending = true;
		for (let failures = 0; queue.length > 0; ) {
			const nextAllowedMs = refilledAtMs - (burstMax - 1) * refillMs;
			await pause(Math.max(0, nextAllowedMs - clock.monotonicMs()), clock, signal);
			if (signal.aborted) return;

			const content = { Changes: queue, LeftOut: leftOut };
			[queue, leftOut] = [[], 0];
			const failure = await send(content);

			// The message is finished if it was delivered or failed permanently. Only a failure with `waitMs` is retried.
			if (failure?.waitMs === undefined) {
				if (failure === undefined) logger.info(`sent a message to ${name} of DISCO_NOTIFY`);
				else logger.error(`dropped a message for ${name} of DISCO_NOTIFY: ${failure.reason}`);
				refilledAtMs = Math.max(refilledAtMs, clock.monotonicMs()) + refillMs;
				failures = 0;
				if (queue.length === 0 && !signal.aborted) onEmpty();
			} else {
				if (failures++ === 0)
					logger.warn(`failed to send a message to ${name} of DISCO_NOTIFY: ${failure.reason}; trying again`);
				leftOut += content.LeftOut;
				enqueue(content.Changes, queue);
			}

			const delayMs = failures === 0 ? retryDelay.firstMs / 2 : backoffMs(retryDelay, failures);
			await pause(Math.max(failure?.waitMs ?? 0, delayMs), clock, signal);
		}
		isSending = false;
	}

	return (changes) => {
		enqueue(queue, changes);
		if (!isSending) void sendAll();
	};
}
