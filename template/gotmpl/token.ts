import { byteLength } from "./bytes.ts";
import { quote } from "./format/quote.ts";

/** Words with a special meaning in an action. */
export type Keyword =
	| "block"
	| "break"
	| "continue"
	| "define"
	| "else"
	| "end"
	| "if"
	| "nil"
	| "range"
	| "template"
	| "with";

/**
 * The kinds of tokens. `assign` is `=`, `declare` is `:=`, `char` is any other punctuation such as a comma, and `text`
 * is everything outside the delimiters. `field` is `.name`, `variable` is `$name`, and `identifier` is the name of a
 * function.
 */
export type TokenType =
	| Keyword
	| "assign"
	| "bool"
	| "char"
	| "declare"
	| "dot"
	| "eof"
	| "error"
	| "field"
	| "identifier"
	| "leftDelimiter"
	| "leftParen"
	| "number"
	| "pipe"
	| "rightDelimiter"
	| "rightParen"
	| "space"
	| "string"
	| "text"
	| "variable";

/** A token of the template text. The last one is `eof`, or `error` with the reason as its value. */
export type Token = {
	readonly type: TokenType;
	readonly value: string;
	/** UTF-16 offset in the text. */
	readonly at: number;
};

export const keywords: ReadonlySet<string> = new Set<Keyword>([
	"block",
	"break",
	"continue",
	"define",
	"else",
	"end",
	"if",
	"nil",
	"range",
	"template",
	"with",
]);

/** Formats a token for an error message: `<if>`, `"}"`, `EOF`. */
export function describeToken(token: Token): string {
	if (token.type === "eof") return "EOF";
	if (token.type === "error") return token.value;
	if (token.type === "dot" || keywords.has(token.type)) return `<${token.value}>`;
	if (byteLength(token.value) > 10) return `${quote([...token.value].slice(0, 10).join(""))}...`;
	return quote(token.value);
}
