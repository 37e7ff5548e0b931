import type { Clock } from "../../../lib/env/index.ts";
import { type ErrorCode, errorCode } from "../../../lib/errors.ts";
import { isReadOnlyTxn } from "../../datacenter/index.ts";
import {
	type AnyMethod,
	type Endpoints,
	type MethodKind,
	type ReadOptions,
	wrapMethods,
} from "../../endpoints/index.ts";
import type { TxnOperation } from "../../state/index.ts";
import { isTooStale } from "./caller.ts";
import { type Hold, isSafeToRetry, remainingWaitMs } from "./hold.ts";

export interface RouteDependencies<Own extends Endpoints> {
	/** This server's endpoints. On a follower, methods that only the leader may handle fail with `NO_LEADER`. */
	readonly ownEndpoints: Own;
	/** The endpoints that send calls to the leader. */
	readonly leader: Endpoints;
	/** Returns whether this server is the leader and its state is up to date. */
	readonly isLeader: () => boolean;
	/** Retries a call while there is no leader. */
	readonly hold: Hold;
	readonly clock: Clock;
}

/**
 * Returns the endpoints for a server in a cluster. The leader handles all calls itself. A follower handles stale reads
 * and forwards everything else to the leader. Because leadership can change at any moment, a call that finds no leader
 * is retried for a while.
 */
export function routeToLeader<Own extends Endpoints>(deps: RouteDependencies<Own>): Own {
	return wrapMethods(deps.ownEndpoints, (method, kind, findSameMethod) => {
		const remote = findSameMethod(deps.leader);
		return remote === undefined ? method : routeMethod(method, remote, kind, deps);
	});
}

/**
 * A stale read that fails locally with one of these codes is retried on the leader. Some methods need the leader even
 * if the caller accepts stale data, and a new token may not have been replicated to this server yet.
 */
const retryOnLeaderCodes: ReadonlySet<string> = new Set<ErrorCode>(["NO_LEADER", "ACL_NOT_FOUND"]);

/**
 * Returns a method that calls either this server's implementation or the leader's, with retries. The last parameter of
 * every routed method is its options object.
 */
function routeMethod(
	own: AnyMethod,
	leader: AnyMethod,
	kind: MethodKind,
	{ isLeader, hold, clock }: Pick<RouteDependencies<Endpoints>, "isLeader" | "hold" | "clock">,
): AnyMethod {
	/** Makes one attempt: locally on the leader, and on a follower locally only for a stale read. */
	async function attempt(parameters: unknown[], options: Partial<ReadOptions>): Promise<unknown> {
		if (isLeader()) return own(...parameters);
		if (options.consistency !== "stale") return leader(...parameters);

		let { minIndex } = options;
		try {
			const reply = await own(...parameters);
			if (!isTooStale(reply, options.maxStaleMs)) return reply;
			// Do not block again on the leader, because the query has already waited.
			minIndex = 0;
		} catch (error) {
			if (!retryOnLeaderCodes.has(errorCode(error) ?? "")) throw error;
		}

		return leader(...parameters.slice(0, -1), { ...options, minIndex, consistency: "default" });
	}

	const isReadOnly = (parameters: unknown[]) =>
		kind === "read" || (kind === "transaction" && isReadOnlyTxn(parameters[0] as readonly TxnOperation[]));

	/**
	 * Makes the call with retries. `startedAtMs` is when the call arrived. It is used only to shorten the wait of a
	 * blocking query that is retried.
	 */
	function callWithRetries(
		parameters: unknown[],
		options: Partial<ReadOptions>,
		startedAtMs: number,
	): Promise<unknown> {
		const remainingMs = () => remainingWaitMs(blockingWaitMs(options), clock.monotonicMs() - startedAtMs);
		const attemptWithRemainingWait = () => {
			if (blockingWaitMs(options) === 0) return attempt(parameters, options);
			const shortenedOptions = { ...options, maxWaitMs: remainingMs() };
			return attempt(parameters.with(-1, shortenedOptions), shortenedOptions);
		};

		return hold.run(attemptWithRemainingWait, {
			isRead: isReadOnly(parameters),
			waitMs: remainingMs(),
			signal: options.signal,
		});
	}

	return (...parameters) => {
		const options = parameters.at(-1) as Partial<ReadOptions>;
		// Such a write cannot be retried, because its argument is a stream that can be read only once.
		if (kind === "write once") return attempt(parameters, options);

		const startedAtMs = blockingWaitMs(options) === 0 ? 0 : clock.monotonicMs();
		if (!isLeader()) return callWithRetries(parameters, options, startedAtMs);

		// Fast path for most calls: the leader calls its own method directly, and sets up retries only after a failure,
		// because doing so costs as much CPU time as a small read.
		return (own(...parameters) as Promise<unknown>).catch((error: unknown) => {
			if (!isSafeToRetry(error, isReadOnly(parameters))) throw error;
			return callWithRetries(parameters, options, startedAtMs);
		});
	};
}

/** Returns how long a call may block, or 0 if it is not a blocking query. */
function blockingWaitMs({ minIndex = 0, maxWaitMs = 0 }: Partial<ReadOptions>): number {
	return minIndex > 0 ? maxWaitMs : 0;
}
