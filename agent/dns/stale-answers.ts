import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { type ErrorCode, errorCode } from "../../lib/errors.ts";
import type { GuardedEndpoints, ReadOptions, Result } from "../endpoints/index.ts";

/** Maximum number of cached answers. The oldest is removed first. */
const answersMax = 10_000;
/** Errors that prove that the servers were reached. They are rethrown instead of triggering a stale answer. */
const definitiveErrorCodes: ReadonlySet<string> = new Set<ErrorCode>([
	"DATACENTER_UNKNOWN",
	"PERMISSION_DENIED",
	"ACL_NOT_FOUND",
]);
/** How long to wait for a fresh answer before sending a stale one (RFC 8767, section 5: the client response timer). */
const freshAnswerWaitMs = 1800;
/**
 * Replaces `freshAnswerWaitMs` while lookups are failing, so that clients get their stale answers quickly. It is still
 * long enough for a fresh answer once the servers are back.
 */
const waitWhileFailingMs = 100;

export interface StaleAnswers {
	/** The wrapped endpoints. The lookups that DNS uses fall back to their last answer when they fail. */
	readonly endpoints: GuardedEndpoints;
	/** Number of stale answers that were returned. */
	readonly count: () => number;
}

interface CachedAnswer {
	readonly answer: Result<unknown>;
	readonly fetchedAtMs: number;
	/** Whether the last lookup failed or took too long. */
	isFailing: boolean;
	/** The lookup in flight while lookups are failing. All questions share it. */
	pending: Promise<Result<unknown>> | undefined;
}

/**
 * Keeps names resolving while no server can be reached (RFC 8767). If a lookup fails or takes too long, its last answer
 * is returned with `knownLeader` false, provided that it is no older than `staleIfErrorMs`. Slow lookups count as
 * failures because clients have timeouts too. An unknown datacenter or a missing permission counts as an answer, not as
 * a failure.
 */
export function withStaleAnswers(
	endpoints: GuardedEndpoints,
	options: { readonly clock: Clock; readonly staleIfErrorMs: () => number },
): StaleAnswers {
	const cache = new BoundedMap<string, CachedAnswer>({ entriesMax: answersMax });
	let staleCount = 0;

	async function lookUpOrStale<Value>(key: string, query: () => Promise<Result<Value>>): Promise<Result<Value>> {
		const maxAgeMs = options.staleIfErrorMs();
		if (maxAgeMs === 0) return query();

		const cached = cache.peek(key);
		const nowMs = options.clock.monotonicMs();
		const refresh = async () => {
			const answer = await query();
			cache.set(key, { answer, fetchedAtMs: nowMs, isFailing: false, pending: undefined });
			return answer;
		};
		if (cached === undefined || nowMs - cached.fetchedAtMs > maxAgeMs) return refresh();

		// While lookups are failing, all questions share one lookup, so that requests to the servers do not pile up.
		let lookup: Promise<Result<unknown>>;
		if (cached.isFailing) {
			cached.pending ??= refresh().finally(() => {
				cached.pending = undefined;
			});
			lookup = cached.pending;
		} else lookup = refresh();

		try {
			const answer = await withTimeout(lookup, cached.isFailing ? waitWhileFailingMs : freshAnswerWaitMs);
			// The key contains the kind of lookup, so the answer has the right type.
			if (answer !== undefined) return answer as Result<Value>;
		} catch (error) {
			const code = errorCode(error);
			if (code !== undefined && definitiveErrorCodes.has(code)) throw error;
		}

		// The lookup failed or timed out, so fall back to the cached answer.
		cached.isFailing = true;
		staleCount++;
		return { ...(cached.answer as Result<Value>), knownLeader: false };
	}

	/** Resolves with undefined if the promise takes longer than `timeoutMs`. A later failure is ignored. */
	function withTimeout<Value>(promise: Promise<Value>, timeoutMs: number): Promise<Value | undefined> {
		return new Promise((resolve, reject) => {
			const timer = options.clock.after(timeoutMs, () => resolve(undefined));
			promise.then(resolve, reject).finally(() => timer.cancel());
		});
	}

	const { catalog, health } = endpoints;

	const lookUpByAddress = (address: string, read: ReadOptions) =>
		lookUpOrStale(
			cacheKey("address", address, read),
			() => health.byAddress?.(address, read) ?? Promise.reject(new Error("health.byAddress is not available")),
		);

	return {
		count: () => staleCount,
		endpoints: {
			...endpoints,
			catalog: {
				...catalog,
				node: (name, read) => lookUpOrStale(cacheKey("node", name, read), () => catalog.node(name, read)),
				nodes: (read) => lookUpOrStale(cacheKey("nodes", "", read), () => catalog.nodes(read)),
			},
			health: {
				...health,
				service: (name, read) => {
					const nameAndTags = `${name} ${(read.tags ?? []).join(" ")}`;
					return lookUpOrStale(cacheKey("service", nameAndTags, read), () => health.service(name, read));
				},
				// This method is optional, so wrap it only if the endpoints have it.
				...(health.byAddress === undefined ? {} : { byAddress: lookUpByAddress }),
			},
		},
	};
}

function cacheKey(kind: string, name: string, { datacenter, token }: ReadOptions): string {
	return `${kind}\0${name.toLowerCase()}\0${datacenter}\0${token}`;
}
