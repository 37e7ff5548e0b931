import type { WriteOptions } from "../../endpoints/index.ts";
import { badRequest } from "./failures.ts";
import { isPrintable } from "./paths.ts";
import { writeOptions } from "./read-options.ts";
import type { ApiRequest, Context } from "./route.ts";

/** Length limits for the note and author that are stored with each revision. */
const noteCharactersMax = 500;
const authorCharactersMax = 100;

/**
 * Returns the KV key that a request refers to: the rest of its path, or else `?key=`. The parameter exists because
 * clients and proxies rewrite paths that contain `//` or `..`. Consul has no such parameter, so `-compat` ignores it.
 */
export function readKeyName({ item, query }: ApiRequest, context: Pick<Context, "config">): string {
	return item === "" && !context.config.compat ? validateKey(query.first("key") ?? "", context) : item;
}

/** Returns a key that did not come from the path, after checking it for the characters that are rejected in paths. */
export function validateKey(key: string, { config }: Pick<Context, "config">): string {
	if (config.allowUnprintable === true || isPrintable(key)) return key;
	throw badRequest(`key ${JSON.stringify(key)} contains control characters; nothing was written`);
}

/**
 * Returns the options for a KV write, including `author` and `note`. Consul ignores these two, and so does `-compat`.
 */
export function keyWriteOptions(request: ApiRequest, { config }: Pick<Context, "config">): WriteOptions {
	const options = writeOptions(request);
	if (config.compat || (!request.query.has("note") && !request.query.has("author"))) return options;

	const note = readTextParam(request, "note", noteCharactersMax);
	const name = readTextParam(request, "author", authorCharactersMax);
	return {
		...options,
		...(note === "" ? {} : { note }),
		...(name === "" ? {} : { author: { name, isVerified: false } }),
	};
}

/**
 * Returns a free-text parameter with its whitespace collapsed. Fails with 400 if it is too long or has control
 * characters.
 */
function readTextParam({ query }: ApiRequest, parameter: string, charactersMax: number): string {
	const text = (query.first(parameter) ?? "").replace(/\s+/g, " ").trim();
	// These values are later printed in terminals, which would interpret control characters.
	if (/\p{Cc}/u.test(text)) throw badRequest(`${parameter} contains control characters`);
	if (text.length <= charactersMax) return text;
	throw badRequest(`${parameter} must be at most ${charactersMax} characters long (got ${text.length})`);
}
