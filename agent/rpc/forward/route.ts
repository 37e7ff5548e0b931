import type { Clock } from "../../../lib/env/index.ts";
import { errorCode } from "../../../lib/errors.ts";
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
	readonly own: Own;
	readonly leader: Endpoints;
	/** Returns whether this server is the leader and its state is up to date. */
	readonly leads: () => boolean;
	readonly hold: Hold;
	readonly clock: Clock;
}

/**
 * Returns the endpoints for a server in a cluster. The leader handles all calls itself. A follower handles stale reads
 * and forwards everything else to the leader. Because leadership can change at any moment, a call that finds no leader
 * is retried for a while.
 */
export function routeToLeader<Own extends Endpoints>(deps: RouteDependencies<Own>): Own {
	return wrapMethods(deps.own, (method, kind, find) => {
		const remote = find(deps.leader);
		return remote === undefined ? method : routeMethod(method, remote, kind, deps);
	});
}

/** A stale read that fails locally with one of these codes is retried on the leader. */
const retryOnLeaderCodes: ReadonlySet<string> = new Set(["NO_LEADER", "ACL_NOT_FOUND"]);

function routeMethod(
	own: AnyMethod,
	leader: AnyMethod,
	kind: MethodKind,
	{ leads, hold, clock }: Pick<RouteDependencies<Endpoints>, "leads" | "hold" | "clock">,
): AnyMethod {
	async function attempt(parameters: unknown[], options: Partial<ReadOptions>): Promise<unknown> {
		if (leads()) return own(...parameters);
		if (options.consistency !== "stale") return leader(...parameters);

		let { minIndex } = options;
		try {
			const reply = await own(...parameters);
			if (!isTooStale(reply, options.maxStaleMs)) return reply;
			// Do not block again on the leader, because the query has already waited.
			minIndex = 0;
		} catch (error) {
			// Some methods need the leader even if the caller accepts stale data, and this server may not have received a new
			// token yet.
			if (!retryOnLeaderCodes.has(errorCode(error) ?? "")) throw error;
		}

		return leader(...parameters.slice(0, -1), { ...options, minIndex, consistency: "default" });
	}

	const isReadOnly = (parameters: unknown[]) =>
		kind === "read" || (kind === "transaction" && isReadOnlyTxn(parameters[0] as readonly TxnOperation[]));

	/** Makes the call with retries. `beganMs` is when the call arrived, which matters only for blocking queries. */
	function callWithRetries(parameters: unknown[], options: Partial<ReadOptions>, beganMs: number): Promise<unknown> {
		const remainingMs = () => remainingWaitMs(blockingWaitMs(options), clock.monotonicMs() - beganMs);
		const attemptWithRemainingWait = () => {
			if (blockingWaitMs(options) === 0) return attempt(parameters, options);
			const shorter = { ...options, maxWaitMs: remainingMs() };
			return attempt(parameters.with(-1, shorter), shorter);
		};

		return hold.run(attemptWithRemainingWait, {
			isRead: isReadOnly(parameters),
			waitMs: remainingMs(),
			signal: options.signal,
		});
	}

	return (...parameters) => {
		const options = parameters.at(-1) as Partial<ReadOptions>;
		if (kind === "write once") return attempt(parameters, options);

		const beganMs = blockingWaitMs(options) === 0 ? 0 : clock.monotonicMs();
		if (!leads()) return callWithRetries(parameters, options, beganMs);
		// Fast path for most calls: use `hold` only after a failure, because it costs as much CPU time as a small read.
		return (own(...parameters) as Promise<unknown>).catch((error: unknown) => {
			if (!isSafeToRetry(error, isReadOnly(parameters))) throw error;
			return callWithRetries(parameters, options, beganMs);
		});
	};
}

function blockingWaitMs({ minIndex = 0, maxWaitMs = 0 }: Partial<ReadOptions>): number {
	return minIndex > 0 ? maxWaitMs : 0;
}
