import { type Client, watch } from "../../../client/index.ts";
import type { Clock, Random } from "../../../lib/env/index.ts";

/** What reads of the agent need. */
export interface Following {
	readonly client: Client;
	readonly clock: Clock;
	readonly random: Random;
	readonly waitMs: number;
	readonly signal: AbortSignal;
	readonly onChange: () => void;
	/** Called with a message when a read has failed and will be repeated, and with undefined when it succeeds. */
	readonly onError: (what: string, message: string | undefined) => void;
}

/** These pauses are short, because the balancer misses every change during a pause. */
const backoff = { firstMs: 100, maxMs: 5_000 };
/** A failure is reported until the next answer, so the query after it waits only this long for a change. */
const waitAfterFailureMs = 1_000;

/** Yields the answers of a blocking query until the signal is aborted. Failures are reported as those of `what`, and repeated. */
export async function* responses<Value>(
	{ clock, random, waitMs, signal, onError }: Omit<Following, "onChange">,
	what: string,
	read: Parameters<typeof watch<Value>>[0],
	burstPauseMs = 200,
): AsyncGenerator<Value> {
	let hasFailed = false;
	const reported: typeof read = async (query) => {
		const response = await read(hasFailed ? { ...query, waitMs: Math.min(query.waitMs, waitAfterFailureMs) } : query);
		hasFailed = false;
		onError(what, undefined);
		return response;
	};
	const retry = ({ error }: { error: Error }) => {
		hasFailed = true;
		onError(what, error.message);
		return "retry" as const;
	};
	for await (const { value } of watch(reported, {
		clock,
		random,
		signal,
		waitMs,
		backoff,
		burstPauseMs,
		onError: retry,
	}))
		yield value;
}
