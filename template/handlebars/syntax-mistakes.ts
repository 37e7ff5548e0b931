// Explains why Handlebars has rejected a text. Its own errors list the tokens that the grammar expected, and often name
// the end of the file instead of the faulty tag. This module never decides whether a text is valid.

export interface Mistake {
	readonly line: number;
	/** Starts at 0. */
	readonly column?: number | undefined;
	readonly reason: string;
}

interface Tag {
	readonly line: number;
	readonly column: number;
	/** The character after the opening braces: `#` or `^` opens a block, and `/` closes one. */
	readonly marker: string;
	readonly name: string;
	/** The text between the braces, in which each string and each `[literal name]` is replaced by `_`. */
	readonly code: string;
	/** Whether the tag has a text that touches a string on each side, as `b` does in `"a == "b""`. */
	readonly hasNestedQuotes: boolean;
}

/** The built-in helpers that work only as blocks. */
export const blockOnlyHelpers: ReadonlySet<string> = new Set(["each", "if", "unless", "with"]);

/** The names after `@` that templates commonly use. */
export const dataVariables: readonly string[] = ["index", "key", "first", "last", "root"];

/** Matches an escaped `{{`, a raw block, a comment, or the start of a tag. Only the last has group 1. */
const tagStarts =
	/\\\\|\\\{\{+|\{\{\{\{.*?(?:\{\{\{\{\/[^}]*\}+|$)|\{\{~?!--.*?--~?\}\}|\{\{~?!(?!--).*?(?:\}\}|$)|(\{\{~?\{?)/gs;

/** Matches the parts of a tag in which any character is allowed. */
const literals = /"(?:\\"|[^"])*"|'(?:\\'|[^'])*'|\[(?:\\\]|[^\]])*\]/g;

/** Matches the content of a tag, up to the first brace or unpaired quote. */
const tagContent = new RegExp(`(?:[^"'[{}]+|${literals.source})*`, "y");

/** Pairs each construct of Go templates with the way to write it in Handlebars. */
const goConstructs: readonly (readonly [RegExp, string])[] = [
	[/^\/\*/, "write a comment as {{! text }}"],
	[/^-\s/, "trim white space with {{~ and ~}}"],
	[/^\s*range\s+\S/, "write a loop as {{#each (...)}} ... {{/each}}"],
	[/^\s*(?:define|template|block)\s+_/, 'define a partial with {{#*inline "name"}}, and include it with {{> name}}'],
	[/:=/, "name a value with {{#with (...) as |name|}}"],
	[/(?:^|[\s(])\.[A-Za-z]/, "write a field without the leading dot"],
	[/\|/, 'nest calls instead of using a pipe, as in {{toUpper (key "name")}}'],
];

/** Pairs the habits from other languages with the way to write them. */
const otherHabits: readonly (readonly [RegExp, string])[] = [
	[/^\s*_\s*:/, "two braces begin a tag; to print them, write \\{{"],
	[/[`“”‘’]/, "put a string in straight quotes, either double or single"],
	[/[=!]=|\s[<>]=?\s/, "compare with eq, ne, lt, le, gt or ge before the values, as in {{#if (eq Port 80)}}"],
	[
		/&&|\|\||\s![\w@(]/,
		"combine conditions with and, or and not before the values, as in {{#if (and Tags (eq Port 80))}}",
	],
	[/^\s*(?:elif|elsif|elseif)\s/, "write {{else if ...}}"],
	[/^#\s*(?:for|foreach|range)\s/, 'write a loop as {{#each (service "web") as |instance|}} ... {{/each}}'],
	[/\w\.Contains\s/, "Handlebars has no methods; write (contains VALUE LIST)"],
	[/\w\.\d|\w_(?![\w\s])/, "take an element with index, as in (index Tags 0), or write Tags.[0]"],
	[/\)\.\w/, 'read a field of a result in a block, as in {{#with (index (service "web") 0)}}{{Address}}{{/with}}'],
	[
		/\s[+*/%]\s/,
		"calculate with add, subtract, multiply and divide, as in {{add Port 1}}, and join strings with print",
	],
	[/(?<!^#?\s*(?:each|if|unless|with))\w\(/, 'put the name inside the parentheses of a call, as in (service "web")'],
	[/^(?!.*(?::=|\|)).*,/, "separate arguments with spaces, not commas"],
];

const braceAfterTag =
	"this } is read as a part of the tag before it; put a space before it, which ~ can trim, as in {{Port~}} }";
const braceBeforeTag =
	"a tag is not closed; add }}}, or if this { belongs to the file, put a space after it, which ~ can trim, as in { {{~Port}}";

/** Returns the first mistake in a text that Handlebars has rejected, or undefined if it is not a common one. */
export function findSyntaxMistake(text: string): Mistake | undefined {
	const openBlocks: Tag[] = [];
	// `{{end}}` is a valid field, so it is blamed only if a block around it is left open.
	const goEnds = new Map<Tag | undefined, Tag>();
	const describeUnclosed = (block: Tag, reason: string): Mistake => {
		const end = goEnds.get(block);
		return end === undefined
			? { line: block.line, column: block.column, reason }
			: {
					line: end.line,
					column: end.column,
					reason: goSyntax(`close the block with {{/${block.name}}} instead of {{end}}`),
				};
	};

	for (const tag of readTags(text)) {
		if ("reason" in tag) return tag;

		const { line, column, marker, name, code } = tag;
		const reason = findMistakeInTag(tag);
		if (reason !== undefined) return { line, column, reason };

		const block = openBlocks.at(-1);
		if (code.trim() === "end") goEnds.set(block, tag);

		const isElse = marker === "^" ? name === "" : marker === "" && name === "else";
		if (isElse && block === undefined)
			return { line, column, reason: "{{else}} is outside of a block; open one with {{#if ...}}" };
		if (!isElse && (marker === "#" || marker === "^")) openBlocks.push(tag);
		if (marker !== "/") continue;

		if (block === undefined)
			return { line, column, reason: `{{/${name}}} closes no block; remove it, or add {{#${name} ...}}` };
		if (block.name !== name) {
			const advice = `add {{/${block.name}}}, or correct the name`;
			return describeUnclosed(block, `{{#${block.name}}} is not closed before {{/${name}}} on line ${line}; ${advice}`);
		}
		openBlocks.pop();
	}

	const block = openBlocks.at(-1);
	return block && describeUnclosed(block, `{{#${block.name}}} is never closed; add {{/${block.name}}}`);
}

/** Returns the reason why a block's helper cannot be used without `#`. */
export function describeMissingHash(name: string): string {
	return `${name} opens a block; write {{#${name} ...}} and close it with {{/${name}}}`;
}

function goSyntax(advice: string): string {
	return `this is Go's template syntax, but the template is read as Handlebars; ${advice}, or name the file .ctmpl`;
}

function findMistakeInTag({ marker, name, code, hasNestedQuotes }: Tag): string | undefined {
	if (hasNestedQuotes)
		return `a quote ends the string; put a text that contains double quotes in single quotes, as in 'a == "b"'`;

	const withoutBlockParameters = code.replace(/\bas\s+\|[^|]*\|?/, "");
	const hasArguments = /\S\s+\S/.test(code);
	if (marker === "" && blockOnlyHelpers.has(name) && hasArguments) return describeMissingHash(name);

	const [, advice] = otherHabits.find(([pattern]) => pattern.test(withoutBlockParameters)) ?? [];
	if (advice !== undefined) return advice;

	const [, goAdvice] = goConstructs.find(([pattern]) => pattern.test(withoutBlockParameters)) ?? [];
	if (goAdvice !== undefined) return goSyntax(goAdvice);

	const openCount = code.split("(").length - code.split(")").length;
	if (openCount === 0) return undefined;
	return `${openCount > 0 ? "a closing" : "an opening"} parenthesis is missing`;
}

/** Yields the tags of a text. If a tag does not end, the last element is the mistake. */
function* readTags(text: string): Generator<Tag | Mistake> {
	const starts = new RegExp(tagStarts);
	let line = 1;
	let column = 0;
	let countedUpTo = 0;

	for (let match = starts.exec(text); match !== null; match = starts.exec(text)) {
		const opening = match[1];
		if (opening === undefined) continue;

		const passed = text.slice(countedUpTo, match.index).split("\n");
		line += passed.length - 1;
		column = (passed.length > 1 ? 0 : column) + (passed.at(-1)?.length ?? 0);
		countedUpTo = match.index;

		tagContent.lastIndex = starts.lastIndex;
		const content = tagContent.exec(text)?.[0] ?? "";
		const end = starts.lastIndex + content.length;
		const isTriple = opening.replace("~", "") === "{{{";
		const isClosed = (isTriple ? /^\}~?\}\}/ : /^\}\}/).test(text.slice(end, end + 4));
		if (!isClosed || content.startsWith("!--")) {
			yield { line, column, reason: explainUnclosedTag(text.slice(starts.lastIndex), isTriple) };
			return;
		}

		// Handlebars reads as many closing braces as it can, except after `~` and in `{{else}}`.
		const afterTag = end + (isTriple ? 3 : 2);
		if (text.startsWith(isTriple ? "}}}}" : "}}}", end) && !/~$|^\s*(?:else|\^)\s*$/.test(content)) {
			const tagLines = text.slice(match.index, afterTag).split("\n");
			const braceColumn = (tagLines.length > 1 ? 0 : column) + (tagLines.at(-1)?.length ?? 0);
			yield { line: line + tagLines.length - 1, column: braceColumn, reason: braceAfterTag };
			return;
		}

		const hasNestedQuotes = /""[\w/^][^"=]*""/.test(
			content.replace(literals, (each) => (each[0] === "[" ? "_" : '""')),
		);
		const code = content.replace(literals, "_").replace(/~$/, "");
		const [, marker = "", name = ""] = /^([#^/]?)[*>]?\s*([^\s~]*)/.exec(content) ?? [];
		yield { line, column, marker, name, code, hasNestedQuotes };
		starts.lastIndex = end;
	}
}

/** `rest` is the text after the tag's opening braces. */
function explainUnclosedTag(rest: string, isTriple: boolean): string {
	if (rest.startsWith("!--")) return "a comment is not closed; add --}}";
	if (rest.startsWith("/*")) return goSyntax("write a comment as {{! text }}");

	// If the braces are in place, then a string without an end has swallowed them.
	const [firstLine = ""] = rest.split("\n", 1);
	const [, content] = /^(.*?)\}\}/.exec(firstLine) ?? [];
	const hasUnpairedQuote = content !== undefined && /^[^{]*["']/.test(content.replace(literals, "_"));
	if (hasUnpairedQuote) return "a string has no closing quote";
	if (isTriple && content !== undefined && !content.includes("{{")) return braceBeforeTag;

	return `a tag is not closed; add ${isTriple ? "}}}" : "}}"}, or write \\{{ to print the braces`;
}
