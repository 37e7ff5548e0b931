// Explains why the parser has rejected an action. This module never decides whether a text is valid.

/** Matches a complete string or character. */
const literals = /"(?:[^"\\\n]|\\.)*"|`[^`]*`|'(?:[^'\\\n]|\\.[^'\n]*)'/g;

/** No more of an action than this is examined. */
const actionLengthMax = 500;

const handlebars = (advice: string) =>
	`this is Handlebars' syntax, but the template is read as Go's; ${advice}, or name the file .hbs`;

/** Pairs the code of an action, in which each literal is replaced by `""`, with the way to write it. */
const habits: readonly (readonly [RegExp, string])[] = [
	[/^~?#/, handlebars("open a block with range, if or with, and close it with {{ end }}")],
	[/^~?\/\w/, handlebars("close a block with {{ end }}")],
	[/^~?!/, handlebars("write a comment as {{/* text */}}")],
	[/^~?>/, handlebars('include a partial with {{ template "name" . }}')],
	[/^~|~$/, handlebars("trim white space with {{- and -}}")],
	[/^\{/, "put a space between a brace of the file and the two that begin an action, and trim it with { {{- .Name }}"],
	[/^\s*""\s*:|\}\s*,\s*\{/, 'two braces begin an action; to print them, write {{ "{{" }}'],
	[
		/@(?:first|last|index|key)\b|\b(?:for)?loop\.\w/,
		"name the position, as in range $i, $s := ..., and put {{ if $i }},{{ end }} before each element to separate them",
	],
	[/^-?\s*\/\*/, "write a comment as {{/* text */}} or {{- /* text */ -}}, with exactly these spaces"],
	[/^-[^\s\d]|[^\s]-$/, "put a space between the dash and the action, as in {{- .Name -}}"],
	[/[“”‘’]/, "replace the typographic quotes with straight double quotes"],
	[/'/, "put a string in double quotes"],
	[/^[-\s]*(?:end\s*(?:if|for|range|with|each)\b|(?:fi|done)[-\s]*$)/, "close every block with {{ end }} alone"],
	[/^[-\s]*(?:elif|elsif|elseif)\b/, "write {{ else if ... }}"],
	[/^[-\s]*(?:for|foreach|each)\b|^[-\s]*range\s+\$?\w+\s+in\b/, 'write a loop as {{ range $s := service "web" }}'],
	[/^[-\s]*unless\b/, "write {{ if not ... }}"],
	[/[=!]=|[<>]/, "compare with eq, ne, lt, le, gt or ge before the values, as in eq .Port 80"],
	[/&&|\|\||!/, "combine conditions with and, or and not before the values, as in and (eq .Port 80) .Tags"],
	[/(?:^|[\s(])[A-Za-z]\w*(?:\s*,\s*\$?\w+)?\s*:=/, "a variable begins with $, as in $name := ..."],
	[/\w\(/, 'write a call without parentheses around its arguments, as in service "web"'],
	[/\[/, 'take an element with index, as in index .Tags 0 or index .ServiceMeta "key"'],
	[/\.\w+-\w/, 'read a key with a dash by index, as in index .ServiceMeta "my-key"'],
	[/\w\s+[A-Za-z]\w*[-/@]\w/, 'put a text in double quotes, as in key "app/name"'],
	[
		/\s[+*/%-]\s+\S/,
		"calculate with add, subtract, multiply and divide, as in add .Port 1, and join strings with print",
	],
	[/\w:(?!=)/, "text belongs outside the braces, as in {{ .Address }}:{{ .Port }}"],
	[/^(?!.*:=).*,/, "separate arguments with spaces, not commas"],
	[/^[-\s]*(?:else\s+)?if\b[^:]*=/, "compare with eq before the values, as in eq .Port 80"],
];

/** Returns how to correct the action whose left delimiter is at `offset`, or undefined if its mistake is not common. */
export function findSyntaxAdvice(text: string, offset: number, left: string, right: string): string | undefined {
	const start = offset + left.length;
	const rest = text.slice(start, start + actionLengthMax);
	const [code = "", afterAction] = rest.replace(literals, '""').split(right, 2);

	const isClosed = afterAction !== undefined && !code.includes(left);
	const [line = ""] = rest.split("\n", 1);
	if (/["`]/.test(line.replace(literals, "")) && !code.startsWith("/*")) return "a string has no closing quote";
	if (!isClosed) {
		if (rest.length === actionLengthMax && !code.includes(left)) return undefined;
		const hasSwallowed = line.split(left, 1)[0]?.includes(right) === true;
		return hasSwallowed ? "a string has no closing quote" : `the action is not closed; add ${right}`;
	}

	// The second quote has ended the string, so the inner text stands between two strings.
	if (/""(?:[\w/^][^"]*)?""/.test(code))
		return 'a double quote ends the string; put a text that contains quotes in backticks, as in `a == "b"`';

	const openCount = code.split("(").length - code.split(")").length;
	if (openCount !== 0) return `${openCount > 0 ? "a closing" : "an opening"} parenthesis is missing`;
	return habits.find(([pattern]) => pattern.test(code))?.[1];
}

/** A block and the `end` that has closed it, as the offsets of their left delimiters. */
export interface ClosedBlock {
	readonly at: number;
	readonly endAt: number;
}

/** Only this many of the last blocks are examined. */
const examinedBlocksMax = 200;

/**
 * Explains a block that is still open at the end of the text. An inner block without an `end` takes that of the outer
 * one, which shows in an `end` that is indented less than its block.
 */
export function describeOpenBlock(text: string, at: number, closed: readonly ClosedBlock[]): string {
	const lineStart = (offset: number) => text.lastIndexOf("\n", offset) + 1;
	const indentation = (offset: number) => text.slice(lineStart(offset), offset + 1).search(/\S/);
	const name = (offset: number) => {
		const keyword = /\b(?:if|range|with|define|block)\b/.exec(text.slice(offset, offset + actionLengthMax))?.[0];
		return `the ${keyword} on line ${text.slice(0, offset).split("\n").length}`;
	};

	const suspect = closed
		.slice(-examinedBlocksMax)
		.find((block) => block.at > at && indentation(block.endAt) < indentation(block.at));
	const hint = suspect === undefined ? "" : `, perhaps for ${name(suspect.at)}, whose end is indented less than it`;
	return `${name(at)} is never closed; add {{ end }}${hint}`;
}
