/**
 * Replaces each character that the global regular expression `pattern` matches. `getReplacement` runs only once per
 * distinct character, because a binary value can contain a hundred thousand characters that need escaping.
 */
export function replaceCharacters(
	text: string,
	pattern: RegExp,
	getReplacement: (character: string) => string,
): string {
	let cache: Map<string, string> | undefined;
	return text.replace(pattern, (character) => {
		cache ??= new Map();
		let replacement = cache.get(character);
		if (replacement === undefined) {
			replacement = getReplacement(character);
			cache.set(character, replacement);
		}

		return replacement;
	});
}
