export type Language = "json" | "yaml" | "hcl" | "toml" | "properties" | "text";

export const languages: readonly Language[] = ["json", "yaml", "hcl", "toml", "properties", "text"];

/** A part of a line that is highlighted. `from` and `to` are offsets in the line. */
export interface Token {
	readonly from: number;
	readonly to: number;
	/**
	 * The name of the regular expression group that matched: `key`, `string`, `number`, `word` or `comment`. It is
	 * also a CSS class.
	 */
	readonly kind: string;
}

/** Matches a quoted string, even if its closing quote is missing. */
const stringPattern = /(?<string>"(?:[^"\\]|\\.)*"?|'[^']*'?)/;
/**
 * Matches a number or a literal such as `true`. It also consumes any other word, so that no part of that word is
 * highlighted.
 */
const wordPattern = /(?<number>-?\b\d[\w.+-]*)|(?<word>\b(?:true|false|null|yes|no|on|off)\b)|[\w.-]+/;

function combinePatterns(...parts: readonly RegExp[]): RegExp {
	return new RegExp(parts.map(({ source }) => source).join("|"), "g");
}

/**
 * One pattern per language. It is applied to one line at a time, so strings and comments that span several lines are
 * recognized only on their first line.
 */
const patterns: Readonly<Record<Language, RegExp | undefined>> = {
	json: combinePatterns(/(?<key>"(?:[^"\\]|\\.)*"(?=\s*:))/, stringPattern, wordPattern),
	yaml: combinePatterns(
		/(?<comment>(?<=^|\s)#.*)/,
		/(?<key>(?:[\w./-]+|"[^"]*"|'[^']*')(?=\s*:(?:\s|$)))/,
		stringPattern,
		wordPattern,
	),
	hcl: combinePatterns(
		/(?<comment>(?:#|\/\/).*|\/\*.*?(?:\*\/|$))/,
		/(?<key>[\w-]+(?=\s*(?:=|\{|"[^"]*"\s*\{)))/,
		stringPattern,
		wordPattern,
	),
	toml: combinePatterns(/(?<comment>#.*)/, /(?<key>^\s*\[.*?\]+|[\w."-]+(?=\s*=))/, stringPattern, wordPattern),
	properties: combinePatterns(/(?<comment>^\s*[#!;].*)/, /(?<key>^\s*(?:\\.|[^\s=:\\])+)/, wordPattern),
	text: undefined,
};

/** Returns the parts of a line that are highlighted. */
export function tokenize(line: string, language: Language): readonly Token[] {
	const tokens: Token[] = [];
	// Plain text has no pattern, so it gets one that highlights nothing.
	for (const { index, 0: found, groups = {} } of line.matchAll(patterns[language] ?? /$^/g)) {
		const kind = Object.keys(groups).find((name) => groups[name] !== undefined);
		if (kind !== undefined) tokens.push({ from: index, to: index + found.length, kind });
	}
	return tokens;
}

const languageByExtension: Readonly<Record<string, Language>> = {
	json: "json",
	yaml: "yaml",
	yml: "yaml",
	hcl: "hcl",
	tf: "hcl",
	nomad: "hcl",
	toml: "toml",
	properties: "properties",
	env: "properties",
	ini: "properties",
	conf: "text",
	txt: "text",
};

/** Guesses the language of a value from the extension of its key, or else from its content. */
export function detectLanguage(key: string, value: string): Language {
	const fromExtension = languageByExtension[/\.(\w+)$/.exec(key)?.[1]?.toLowerCase() ?? ""];
	if (fromExtension !== undefined) return fromExtension;
	if (/^\s*[{[]/.test(value)) return "json";
	if (/^(?:---|[\w.-]+:(?:\s|$))/m.test(value)) return "yaml";
	return "text";
}
