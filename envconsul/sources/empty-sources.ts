import type { ReadResult } from "../../client/index.ts";
import type { Config } from "../config/config.ts";
import { describeSource } from "../report/announcement.ts";
import type { SourceResponse } from "../variables/environment.ts";
import type { Source } from "../variables/source.ts";

// A prefix without keys is ambiguous. Its keys may have been deleted, but the path may also be misspelled, or the agent
// may have lost its data. Only a blocking query that wakes up with the keys gone proves a deletion.

/** Returns whether a response is from a prefix that has no keys, or from a `-map` whose key does not exist. */
export function hasNoKeys(response: SourceResponse): boolean {
	// Keys that end in a slash are KV folders, which do not become variables.
	if (response.kind === "prefix") return response.pairs.every(({ key }) => key.endsWith("/"));
	return response.kind === "key" && response.pair === undefined;
}

/**
 * Returns the responses whose emptiness may be a mistake: those of required prefixes. A mapped key is allowed to be
 * missing, so it counts only if no source has anything.
 */
export function findUnexpectedlyEmpty(responses: readonly SourceResponse[]): readonly SourceResponse[] {
	const empty = responses.filter(hasNoKeys);
	const areAllEmpty = empty.length === responses.length;
	return empty.filter(({ source }) => (source.kind === "prefix" ? source.optional !== true : areAllEmpty));
}

/** Returns whether only keys can give the command any settings, and the user has not made all of them optional. */
export function needsKeys({ sources, defaults, compat }: Pick<Config, "sources" | "defaults" | "compat">): boolean {
	const hasOnlyKeys = defaults.size === 0 && sources.every(({ kind }) => kind === "prefix" || kind === "key");
	return !compat && hasOnlyKeys && sources.some((source) => source.kind !== "prefix" || source.optional !== true);
}

/** Says that a required source is empty, and what to put where. */
export function explainEmptySource(source: Source): string {
	const problem = `the agent has no ${describeSource(source)}`;
	if (source.kind !== "prefix" && source.kind !== "key") return problem;

	const put = source.datacenter === undefined ? "disco kv put" : `disco kv put -datacenter ${source.datacenter}`;
	return source.kind === "prefix"
		? `${problem}; check the spelling, add one with "${put} ${source.prefix}NAME VALUE", or use -optional-prefix`
		: `${problem}; check the spelling, add it with "${put} ${source.key} VALUE", or use -default`;
}

/** Follows the reads of one source, to find out whether its keys were deleted while they were being watched. */
export class DeletionWitness<Value> {
	readonly #isEmpty: (value: Value) => boolean;
	#lastRead: "keys" | "empty" | "failed" = "empty";
	#sawDeletion = false;

	constructor(isEmpty: (value: Value) => boolean) {
		this.#isEmpty = isEmpty;
	}

	/** Whether the source is empty because of a deletion that one of these reads has seen. */
	get sawDeletion(): boolean {
		return this.#sawDeletion;
	}

	/**
	 * Performs the next blocking query. After a failure it does not block, because the agent may have other data by now,
	 * and a deletion can be seen only after the keys have been seen again.
	 */
	async read(index: number, read: (index: number) => Promise<ReadResult<Value>>): Promise<ReadResult<Value>> {
		const previous = this.#lastRead;
		const queryIndex = previous === "failed" ? 0 : index;

		this.#lastRead = "failed";
		const response = await read(queryIndex);
		const isEmpty = this.#isEmpty(response.value);
		this.#lastRead = isEmpty ? "empty" : "keys";

		if (!isEmpty) this.#sawDeletion = false;
		else if (previous === "keys") this.#sawDeletion = queryIndex > 0 && response.index > queryIndex;
		return response;
	}
}
