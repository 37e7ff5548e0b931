import { setImmediate as nextTurn } from "node:timers/promises";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import type { EndSignal, HealthEndpoints, ReadOptions, Result } from "../../endpoints/index.ts";
import type { InstanceRecord } from "../../state/index.ts";
import { HealthEvents } from "./changes.ts";
import { configEntryTopics, encodeEvent, type SubscribeRequest, topics } from "./messages.ts";

/** The blocking query that waits for changes is restarted after this time. */
const waitMs = 600_000;

const noInstances: readonly InstanceRecord[] = Object.freeze([]);

export interface Subscriptions {
	/**
	 * Yields the encoded events of a subscription, one at a time. Changes that happen while a slow subscriber is
	 * receiving an event are combined into one, so that nothing piles up. Ends when `signal` is aborted.
	 *
	 * Fails with `SUBSCRIPTION_INVALID`, with `SUBSCRIPTION_STALE` (the client must subscribe again), or with any error
	 * of `HealthEndpoints.service`.
	 */
	open(request: SubscribeRequest, signal: EndSignal): AsyncGenerator<Uint8Array>;
}

/**
 * Creates the subscriptions through which Consul's clients follow the health of a service. A subscription begins with a
 * snapshot of all instances, and then sends an event for each change, which it detects with blocking queries.
 */
export function createSubscriptions({ health }: { readonly health: Pick<HealthEndpoints, "service"> }): Subscriptions {
	const events = new HealthEvents();

	async function* streamSnapshot({ value, index }: Result<readonly InstanceRecord[]>): AsyncGenerator<Uint8Array> {
		for (let partNumber = 0; ; partNumber++) {
			const part = events.snapshotPart(value, index, partNumber);
			if (part === undefined) break;
			yield part;
			await nextTurn();
		}
		yield encodeEvent({ Index: index, EndOfSnapshot: true });
	}

	async function* streamEvents(request: SubscribeRequest, signal: EndSignal): AsyncGenerator<Uint8Array> {
		// Disco has no config entries, so send an empty snapshot to new subscribers and then stay idle.
		if (configEntryTopics.includes(request.topic)) {
			if (request.index === 0) yield encodeEvent({ Index: 1, EndOfSnapshot: true });
			return waitForAbort(signal);
		}

		const key = requireServiceName(request);
		const options = { datacenter: request.datacenter, token: request.token, consistency: "stale", signal } as const;

		// Disco supports neither the service mesh nor cluster peering, so subscriptions to those always see an empty list.
		const isEmpty = request.topic === topics.serviceHealthConnect || request.peerName !== "";
		const read = async (wait: Pick<ReadOptions, "minIndex" | "maxWaitMs">) => {
			const reply = await health.service(key, { ...options, ...wait });
			return isEmpty ? { ...reply, value: noInstances } : reply;
		};

		// Send a snapshot, unless the subscriber is resuming and already has the current state. A subscriber with older
		// data must first be told to discard it.
		let last = await read({ minIndex: 0, maxWaitMs: waitMs });
		if (request.index !== last.index) {
			if (request.index > 0) yield encodeEvent({ Index: last.index, NewSnapshotToFollow: true });
			yield* streamSnapshot(last);
		}

		while (!signal.aborted) {
			const next = await read({ minIndex: last.index, maxWaitMs: waitMs });
			if (next.index < last.index)
				throw new DiscoError("SUBSCRIPTION_STALE", "the state has gone back to an older index; subscribe again", {
					retryable: true,
				});

			// If the list differs although the state has not changed, then the token's permissions have changed.
			if (next.index === last.index && next.value !== last.value)
				throw new DiscoError("SUBSCRIPTION_STALE", "the token's permissions have changed; subscribe again", {
					retryable: true,
				});

			const event = events.change(last.value, next.value, next.index);
			last = next;
			if (event === "large") {
				yield encodeEvent({ Index: next.index, NewSnapshotToFollow: true });
				yield* streamSnapshot(next);
			} else if (event !== undefined) yield event;
		}
	}

	return {
		async *open(request, signal) {
			try {
				yield* streamEvents(request, signal);
			} catch (error) {
				if (errorCode(error) !== "WAIT_ABORTED") throw error;
			}
		},
	};
}

/** Resolves when the signal is aborted. */
function waitForAbort(signal: EndSignal): Promise<void> {
	return new Promise((resolve) => {
		if (signal.aborted) resolve();
		else signal.addEventListener("abort", resolve, { once: true });
	});
}

/** Returns the name of the service that the client subscribes to. Fails with `SUBSCRIPTION_INVALID`. */
function requireServiceName({ topic, key }: SubscribeRequest): string {
	const isKnownTopic = Object.values<number>(topics).includes(topic);
	if (isKnownTopic && key !== undefined && key !== "") return key;

	const message = isKnownTopic
		? "a subscription must specify a service"
		: `topic ${topic} is not supported: this server has no config entries`;
	throw new DiscoError("SUBSCRIPTION_INVALID", message);
}
