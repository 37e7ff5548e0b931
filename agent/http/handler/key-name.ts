import type { WriteOptions } from "../../endpoints/index.ts";
import { badRequest } from "./failures.ts";
import { isPrintable } from "./printable.ts";
import { writeOptions } from "./read-options.ts";
import type { ApiRequest, Context } from "./route.ts";

/** Limits for texts that are stored with each revision. */
const noteCharactersMax = 500;
const authorCharactersMax = 100;

/**
 * Returns the key of a request: the rest of its path, or else `?key=`, because clients and proxies change paths that contain `//` or `..`.
 */
export function keyName({ item, query }: ApiRequest, context: Pick<Context, "config">): string {
	return item === "" && !context.config.compat ? checkedKey(query.first("key") ?? "", context) : item;
}

/** Returns a key that was not in the path. Fails for characters that the path may not have either. */
export function checkedKey(key: string, { config }: Pick<Context, "config">): string {
	if (config.allowUnprintable === true || isPrintable(key)) return key;
	throw badRequest(`key ${JSON.stringify(key)} has control characters; nothing was written`);
}

/** Returns the options of a write of keys, with `author` and `note`. Consul ignores these two, and so does `-compat`. */
export function keyWriteOptions(request: ApiRequest, { config }: Pick<Context, "config">): WriteOptions {
	const options = writeOptions(request);
	if (config.compat || (!request.query.has("note") && !request.query.has("author"))) return options;
	const note = textOf(request, "note", noteCharactersMax);
	const name = textOf(request, "author", authorCharactersMax);
	return {
		...options,
		...(note === "" ? {} : { note }),
		...(name === "" ? {} : { author: { name, isVerified: false } }),
	};
}

function textOf({ query }: ApiRequest, parameter: string, charactersMax: number): string {
	const text = (query.first(parameter) ?? "").replace(/\s+/g, " ").trim();
	// Terminals show these texts, too.
	if (/\p{Cc}/u.test(text)) throw badRequest(`${parameter} contains control characters`);
	if (text.length <= charactersMax) return text;
	throw badRequest(`${parameter} has ${text.length} characters; at most ${charactersMax} are possible`);
}
