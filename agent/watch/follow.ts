import { type Client, type ReadOptions, type ReadResult, type WatchFailure, watch } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import { type Encodable, encodeJson } from "../../lib/json/index.ts";
import type { WatchDefinition } from "./definition.ts";
import { readWatched } from "./read.ts";

/** A result that differs from the previous one. */
export interface WatchChange {
	/** The value as JSON on one line, without a newline. */
	readonly json: string;
	/** The `X-Consul-Index` of the response. */
	readonly index: number;
	readonly value: unknown;
}

export interface FollowOptions {
	readonly client: Client;
	readonly definition: WatchDefinition;
	/** Options for each query: token, datacenter, consistency. */
	readonly read?: ReadOptions;
	/** Replaces `readWatched`, for a caller that checks each result. */
	readonly readOnce?: (options: ReadOptions) => Promise<ReadResult<unknown>>;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly signal: AbortSignal;
	/**
	 * Called for one change at a time. If several changes happen while it runs, only the newest is delivered afterwards.
	 * If it throws, the watch stops.
	 */
	readonly handle: (change: WatchChange, signal: AbortSignal) => Promise<void>;
	/**
	 * Called after each failed query. `hasSucceeded` is true if an earlier query succeeded. Return `retry` to keep
	 * watching, or `stop` to make the watch fail with the query's error.
	 */
	readonly onError: (failure: WatchFailure, hasSucceeded: boolean) => "retry" | "stop";
}

/**
 * Runs a blocking query in a loop until the signal is aborted. Calls `handle` with the first result, and with each
 * result that differs from the previous one.
 */
export async function followWatch(options: FollowOptions): Promise<void> {
	const { client, definition, clock, random, signal } = options;
	const { readOnce = (read) => readWatched(client, definition, read) } = options;
	let lastJson: string | undefined;
	const responses = watch((query) => readOnce({ ...options.read, ...query }), {
		clock,
		random,
		signal,
		onError: (failure) => options.onError(failure, lastJson !== undefined),
	});

	for await (const { value, index } of responses) {
		const json = encodeWatchResult(value);
		// The index also advances when other data changes, so a new index can come with the same result.
		if (json === lastJson) continue;

		lastJson = json;
		await options.handle({ json, index, value }, signal);
		if (signal.aborted) return;
	}
}

/**
 * Encodes a value as JSON on one line. It uses our own encoder because a key's `Flags` can be a `bigint`, which
 * `JSON.stringify` rejects.
 */
function encodeWatchResult(value: unknown): string {
	return encodeJson(value as Encodable);
}
