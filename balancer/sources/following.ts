import { type Client, watch } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";

/** The dependencies of everything that follows data in the agent. */
export interface FollowContext {
	readonly client: Client;
	readonly clock: Clock;
	readonly random: Random;
	readonly waitMs: number;
	readonly signal: AbortSignal;
	readonly onChange: () => void;
	/**
	 * Called with a message when a read has failed and will be retried, and with undefined when it succeeds. `subject`
	 * names what was read, such as "the service web".
	 */
	readonly onError: (subject: string, message: string | undefined) => void;
}

/** The pauses between retries. They are short, because the balancer sees no changes during a pause. */
const backoff = { firstMs: 100, maxMs: 5_000 };
/**
 * The first query after a failure blocks only this long. The failure stays reported until a response arrives, which
 * with the usual wait time could take minutes.
 */
const waitAfterFailureMs = 1_000;

/**
 * Yields the results of a blocking query until the signal is aborted. Failures are retried, and are reported to
 * `onError` under the name `subject`.
 */
export async function* followQuery<Value>(
	{ clock, random, waitMs, signal, onError }: Omit<FollowContext, "onChange">,
	subject: string,
	read: Parameters<typeof watch<Value>>[0],
	burstPauseMs = 200,
): AsyncGenerator<Value> {
	let hasFailed = false;
	const readAndReport: typeof read = async (query) => {
		const response = await read(hasFailed ? { ...query, waitMs: Math.min(query.waitMs, waitAfterFailureMs) } : query);
		hasFailed = false;
		onError(subject, undefined);
		return response;
	};

	const retry = ({ error }: { error: Error }) => {
		hasFailed = true;
		onError(subject, error.message);
		return "retry" as const;
	};

	for await (const { value } of watch(readAndReport, {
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
