/** Matches a key whose value has the tag `!reset` or `!override`. */
const taggedKeyPattern = /(?<![\w."'/-])([\w."'/-]+)([ \t]*:[ \t]+)!(reset|override)(?![\w-])/g;
/** Matches a key that `moveTagsToKeys` has rewritten. */
const encodedKeyPattern = /^x-disco-(reset|override):(.*)$/s;

/**
 * Rewrites YAML text so that Compose's tags `!reset` and `!override` become part of their keys: `ports: !reset []`
 * becomes `x-disco-reset:ports: []`. This is needed because our YAML parser drops the tags of values.
 */
export function moveTagsToKeys(text: string): string {
	return text.replace(taggedKeyPattern, (_, key: string, colon: string, tag: string) => {
		const unquotedKey = key.replace(/^(["'])(.*)\1$/, "$2");
		return `x-disco-${tag}:${unquotedKey}${colon}`;
	});
}

/**
 * Splits a key from `moveTagsToKeys` into the original key and its tag. `reset` removes the value that earlier files
 * set, and `override` replaces that value instead of being merged with it.
 */
export function parseTaggedKey(key: string): { readonly name: string; readonly tag?: "reset" | "override" } {
	const [, tag, name = ""] = encodedKeyPattern.exec(key) ?? [];
	return tag === "reset" || tag === "override" ? { name, tag } : { name: key };
}
