import { inSlices, type MaybePromise } from "../../../lib/async/in-slices.ts";
import { pauseCounter, type Steps } from "../../../lib/async/steps.ts";
import { nodeClock } from "../../../lib/node/index.ts";

/** Number of digests to compute in one step, which takes about a millisecond. */
const digestsPerStep = 64;

/** Returns when an element last changed, in milliseconds since 1970, if that is known. */
type GetChangedMs<Source> = (source: Source) => number | undefined;

/**
 * Returns functions that compute a digest (a summary, not a hash) for each element of a list, such as each service or
 * node. A digest is cached for as long as the state keeps its element. A change to the state replaces only the affected
 * elements, so only their digests are recomputed.
 *
 * `computeDigest` returns either the digest or `Steps`: a generator that yields wherever the work may be paused.
 */
export function createDigests<Source extends object, Digest extends object>(
	computeDigest: (source: Source, changedMs: number | undefined) => Digest | Steps<Digest>,
) {
	const digestBySource = new WeakMap<Source, Digest>();
	const sourceByDigest = new WeakMap<Digest, Source>();
	const digestsByList = new WeakMap<readonly Source[], MaybePromise<readonly Digest[]>>();

	/**
	 * The previous list and its digests. Most elements keep their position in the next list, which saves a map lookup.
	 */
	let last: { readonly list: readonly Source[]; readonly digests: readonly Digest[] } = { list: [], digests: [] };

	const findCached = (source: Source, at: number) =>
		last.list[at] === source ? last.digests[at] : digestBySource.get(source);

	function* computeAndCache(source: Source, getChangedMs: GetChangedMs<Source> | undefined): Steps<Digest> {
		const digestOrSteps = computeDigest(source, getChangedMs?.(source));
		const digest = Symbol.iterator in digestOrSteps ? yield* digestOrSteps : digestOrSteps;
		digestBySource.set(source, digest);
		sourceByDigest.set(digest, source);
		return digest;
	}

	function* collectDigests(list: readonly Source[], getChangedMs?: GetChangedMs<Source>): Steps<readonly Digest[]> {
		const listDigests: Digest[] = [];
		const isPauseDue = pauseCounter();
		let newCount = 0;

		for (const source of list) {
			const cached = findCached(source, listDigests.length);
			listDigests.push(cached ?? (yield* computeAndCache(source, getChangedMs)));

			// Computing a digest takes much longer than finding a cached one, so the two are counted separately.
			const shouldPause = cached === undefined ? ++newCount % digestsPerStep === 0 : isPauseDue();
			if (shouldPause) yield;
		}

		last = { list, digests: listDigests };
		return Object.freeze(listDigests);
	}

	return {
		/**
		 * Returns the digests of a list; the same list yields the same array. If many digests are new, they are computed in
		 * slices, and the result is a promise.
		 */
		all(list: readonly Source[], getChangedMs?: GetChangedMs<Source>): MaybePromise<readonly Digest[]> {
			const cached = digestsByList.get(list);
			if (cached !== undefined) return cached;

			const result = inSlices(collectDigests(list, getChangedMs), nodeClock);
			digestsByList.set(list, result);
			// Replace the cached promise with its value, so that later calls return synchronously.
			if (result instanceof Promise) void result.then((digestsOfList) => digestsByList.set(list, digestsOfList));
			return result;
		},

		/** Returns the element that a digest was computed from, or undefined if the digest came from another agent. */
		sourceOf: (digest: Digest): Source | undefined => sourceByDigest.get(digest),
	};
}
