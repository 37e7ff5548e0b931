/**
 * Bash passes the line to completion as it was typed and inserts the results verbatim, so this file removes and adds
 * the quoting.
 */

const wordSeparatorPattern = /[ \t\n]/;
/** The characters that a backslash escapes inside double quotes. */
const escapableInDoubleQuotesPattern = /["$`\\]/;
/** The characters that need a backslash outside of quotes, and those that need one inside double quotes. */
const specialUnquotedPattern = /[^\w@%+=:,./\u0080-\uffff-]/g;
const specialInDoubleQuotesPattern = /[$`\\]/g;
/** The characters that a completion must not contain inside double quotes. */
const unsafeInDoubleQuotesPattern = /[!"]/;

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
		if (quote === "" && wordSeparatorPattern.test(char)) {
			if (word !== undefined) words.push(word);
			word = undefined;
			continue;
		}

		// Outside of quotes, a backslash escapes any character. Inside double quotes, it escapes only a few.
		const isEscape =
			char === "\\" && (quote === "" || (quote === '"' && escapableInDoubleQuotesPattern.test(line.charAt(index + 1))));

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
		if (quote === "") return text.replace(specialUnquotedPattern, "\\$&");

		// Skip a completion with a character that cannot be escaped inside the open quotation marks.
		if (quote === "'") return text.includes("'") ? [] : text;
		return unsafeInDoubleQuotesPattern.test(text) ? [] : text.replace(specialInDoubleQuotesPattern, "\\$&");
	});
}
