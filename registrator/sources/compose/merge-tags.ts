/** Matches a key whose value has the tag `!reset` or `!override`. */
const taggedKey = /(?<![\w."'/-])([\w."'/-]+)([ \t]*:[ \t]+)!(reset|override)(?![\w-])/g;
const encodedKey = /^x-disco-(reset|override):(.*)$/s;

/**
 * Moves Compose's tags `!reset` and `!override` from values to their keys, because the parser does not return tags of
 * values: `ports: !reset []` becomes `x-disco-reset:ports: []`.
 */
export function withTagsInKeys(text: string): string {
	return text.replace(taggedKey, (_, key: string, colon: string, tag: string) => {
		return `x-disco-${tag}:${key.replace(/^(["'])(.*)\1$/, "$2")}${colon}`;
	});
}

/** Returns the original key and its tag: `reset` removes the value from earlier files, and `override` replaces it. */
export function parseTaggedKey(key: string): { readonly name: string; readonly tag?: "reset" | "override" } {
	const [, tag, name = ""] = encodedKey.exec(key) ?? [];
	return tag === "reset" || tag === "override" ? { name, tag } : { name: key };
}
