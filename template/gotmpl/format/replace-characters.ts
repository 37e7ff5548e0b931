/**
 * Replaces each character that the global regular expression `pattern` matches. `getReplacement` runs only once per
 * distinct character, because a binary value can contain a hundred thousand characters that need escaping.
 */
export function replaceCharacters(text: string, pattern: RegExp, replacementOf: (character: string) => string): string {
	let known: Map<string, string> | undefined;
	return text.replace(pattern, (character) => {
		known ??= new Map();
		let replacement = known.get(character);
		if (replacement === undefined) {
			replacement = replacementOf(character);
			known.set(character, replacement);
		}

		return replacement;
	});
}
