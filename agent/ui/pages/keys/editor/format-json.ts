const indent = "  ";
/** A string, a bracket, a separator, or a number or word. */
const tokenPattern = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}:,]|[^\s"[\]{}:,]+/g;

/**
 * Puts each member of a JSON text on its own line. Tokens are copied verbatim, because parsing and printing would
 * change long numbers. The text must be valid JSON.
 */
export function formatJson(text: string, lineBreak = "\n"): string {
	const tokens = text.match(tokenPattern) ?? [];
	let level = 0;
	let result = "";
	const newLine = () => {
		result += lineBreak + indent.repeat(level);
	};

	for (const [at, token] of tokens.entries()) {
		const next = tokens[at + 1];
		if (token === "{" || token === "[") {
			result += token;
			if (next === "}" || next === "]") continue;
			level += 1;
			newLine();
		} else if (token === "}" || token === "]") {
			const before = tokens[at - 1];
			if (before !== "{" && before !== "[") {
				level -= 1;
				newLine();
			}
			result += token;
		} else if (token === ",") {
			result += token;
			newLine();
		} else result += token === ":" ? ": " : token;
	}

	return result + (/\r?\n$/.exec(text)?.[0] ?? "");
}
