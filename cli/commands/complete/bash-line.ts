/**
 * Bash passes the line to completion as it was typed and inserts the results verbatim, so this file removes and adds
 * the quoting.
 */

/**
 * Splits an unfinished line into words without quotes. The last word may be empty. `quote` is the quotation mark that
 * is still open.
 */
export function splitLine(line: string): { readonly words: readonly string[]; readonly quote: string } {
	const words: string[] = [];
	let word: string | undefined;
	let quote = "";

	for (let at = 0; at < line.length; at++) {
		const char = line.charAt(at);
		if (quote === "" && /[ \t\n]/.test(char)) {
			if (word !== undefined) words.push(word);
			word = undefined;
			continue;
		}

		word ??= "";
		if (char === quote) quote = "";
		else if (quote === "" && (char === "'" || char === '"')) quote = char;
		else if (char === "\\" && (quote === "" || (quote === '"' && /["$`\\]/.test(line.charAt(at + 1)))))
			word += line.charAt(++at);
		else word += char;
	}

	return { words: [...words, word ?? ""], quote };
}

/**
 * Returns the texts that bash substitutes for `word`, the end of `line`. `word` is only part of the last word if that
 * contains `=`, `:` or an open quotation mark.
 */
export function bashReplacements(found: readonly string[], line: string, word: string): readonly string[] {
	const { words, quote } = splitLine(line.slice(0, line.length - word.length));
	const keptLength = words.at(-1)?.length ?? 0;
	return found.flatMap((each) => {
		const text = each.slice(keptLength);
		if (quote === "") return text.replace(/[^\w@%+=:,./\u0080-\uffff-]/g, "\\$&");
		// These characters cannot be escaped inside the open quotation marks.
		if (quote === "'" ? text.includes("'") : /[!"]/.test(text)) return [];
		return quote === "'" ? text : text.replace(/[$`\\]/g, "\\$&");
	});
}
