const indentUnit = "  ";
/** Matches one JSON token: a string, a bracket, a separator, or a number or literal such as `true`. */
const tokenPattern = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}:,]|[^\s"[\]{}:,]+/g;

/**
 * Puts each member of a JSON text on its own line. Tokens are copied verbatim, because parsing and serializing the text
 * would round long numbers. The text must be valid JSON.
 */
export function formatJson(text: string, lineBreak = "\n"): string {
	const tokens = text.match(tokenPattern) ?? [];
	let level = 0;
	let result = "";
	const newLine = () => {
		result += lineBreak + indentUnit.repeat(level);
	};

	for (const [at, token] of tokens.entries()) {
		const next = tokens[at + 1];
		if (token === "{" || token === "[") {
			result += token;
			// An empty object or array stays on one line.
			if (next === "}" || next === "]") continue;
			level += 1;
			newLine();
		} else if (token === "}" || token === "]") {
			const previous = tokens[at - 1];
			if (previous !== "{" && previous !== "[") {
				level -= 1;
				newLine();
			}
			result += token;
		} else if (token === ",") {
			result += token;
			newLine();
		} else result += token === ":" ? ": " : token;
	}

	// Keep the final line break if the text has one.
	return result + (/\r?\n$/.exec(text)?.[0] ?? "");
}
