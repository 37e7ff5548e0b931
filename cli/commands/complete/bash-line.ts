/**
 * Bash passes the line to completion as it was typed and inserts the results verbatim, so this file removes and adds
 * the quoting.
 */

/**
 * Splits an unfinished line into words, and removes their quoting. The last word may be empty. `quote` is the quotation
 * mark that is still open at the end of the line, or an empty string.
 */
export function splitLine(line: string): { readonly words: readonly string[]; readonly quote: string } {
	const words: string[] = [];
	let word: string | undefined;
	let quote = "";

	for (let index = 0; index < line.length; index++) {
		const char = line.charAt(index);
		if (quote === "" && /[ \t\n]/.test(char)) {
			if (word !== undefined) words.push(word);
			word = undefined;
			continue;
		}

		// Outside of quotes, a backslash escapes any character. Inside double quotes, it escapes only a few.
		const isEscape = char === "\\" && (quote === "" || (quote === '"' && /["$`\\]/.test(line.charAt(index + 1))));

		word ??= "";
		if (char === quote) quote = "";
		else if (quote === "" && (char === "'" || char === '"')) quote = char;
		else if (isEscape) word += line.charAt(++index);
		else word += char;
	}

	return { words: [...words, word ?? ""], quote };
}

/**
 * Converts completions into the escaped texts that bash inserts in place of `word`, which is the end of `line`.
 *
 * Bash also breaks words at `=`, `:` and an open quotation mark, so `word` may be only the end of the last argument.
 * For `-service=we`, it is `we`, and the completion `-service=web` becomes `web`.
 */
export function bashReplacements(completions: readonly string[], line: string, word: string): readonly string[] {
	const { words, quote } = splitLine(line.slice(0, line.length - word.length));
	const prefixLength = words.at(-1)?.length ?? 0;

	return completions.flatMap((each) => {
		const text = each.slice(prefixLength);
		if (quote === "") return text.replace(/[^\w@%+=:,./\u0080-\uffff-]/g, "\\$&");

		// Skip a completion with a character that cannot be escaped inside the open quotation marks.
		if (quote === "'") return text.includes("'") ? [] : text;
		return /[!"]/.test(text) ? [] : text.replace(/[$`\\]/g, "\\$&");
	});
}
