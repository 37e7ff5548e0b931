import { setImmediate as nextTurn } from "node:timers/promises";
import type { MaybeLater } from "../../state/index.ts";

/** Number of digests that are made in one slice, which takes a few milliseconds. */
const perSlice = 256;

/** Returns when an element last changed, in milliseconds since 1970, if that is known. */
type ChangedMsOf<Source> = (source: Source) => number | undefined;

/**
 * Returns functions that make a digest of each element of a list, and cache it as long as the state keeps the element. Most elements are
 * the same after a change, so only the digests of the others are made again.
 */
export function createDigests<Source extends object, Digest extends object>(
	digestOf: (source: Source, changedMs: number | undefined) => Digest,
) {
	const digests = new WeakMap<Source, Digest>();
	const sources = new WeakMap<Digest, Source>();
	const lists = new WeakMap<readonly Source[], MaybeLater<readonly Digest[]>>();

	/** The last list and its digests. Most elements of the next one are in the same places, where they are found without a map. */
	let last: { readonly list: readonly Source[]; readonly made: readonly Digest[] } = { list: [], made: [] };

	const known = (source: Source, at: number) => (last.list[at] === source ? last.made[at] : digests.get(source));

	function make(source: Source, changedMsOf: ChangedMsOf<Source> | undefined): Digest {
		const made = digestOf(source, changedMsOf?.(source));
		digests.set(source, made);
		sources.set(made, source);
		return made;
	}

	function makeAll(list: readonly Source[], changedMsOf?: ChangedMsOf<Source>): readonly Digest[] {
		const made = Object.freeze(list.map((source, at) => known(source, at) ?? make(source, changedMsOf)));
		last = { list, made };
		return made;
	}

	async function inSlices(list: readonly Source[], changedMsOf?: ChangedMsOf<Source>): Promise<readonly Digest[]> {
		const unknown = list.filter((source) => !digests.has(source));
		for (const [at, source] of unknown.entries()) {
			if (at > 0 && at % perSlice === 0) await nextTurn();
			if (!digests.has(source)) make(source, changedMsOf);
		}
		return makeAll(list, changedMsOf);
	}

	function hasManyNew(list: readonly Source[]): boolean {
		let count = 0;
		return list.some((source, at) => known(source, at) === undefined && ++count > perSlice);
	}

	return {
		/** Returns the same list for the same list. Many new digests are made in slices, and the result is then a promise. */
		all(list: readonly Source[], changedMsOf?: ChangedMsOf<Source>): MaybeLater<readonly Digest[]> {
			const before = lists.get(list);
			if (before !== undefined) return before;
			const made = hasManyNew(list) ? inSlices(list, changedMsOf) : makeAll(list, changedMsOf);
			lists.set(list, made);
			if (made instanceof Promise) void made.then((digestsOfList) => lists.set(list, digestsOfList));
			return made;
		},
		/** Returns the element that a digest was made from, unless the digest came from another agent. */
		sourceOf: (digest: Digest): Source | undefined => sources.get(digest),
	};
}
