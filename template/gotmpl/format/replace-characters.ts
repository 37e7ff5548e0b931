/**
 * Replaces each character that a global expression matches. `replacementOf` runs once for each different character, because a binary value can
 * have a hundred thousand that need an escape.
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
