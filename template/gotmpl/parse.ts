import { nearest } from "../../lib/text/nearest.ts";
import { findSwappedArguments } from "./argument-order.ts";
import { parseError } from "./error.ts";
import { quote } from "./format/quote.ts";
import { createLexer } from "./lex.ts";
import {
	type Command,
	describe,
	isEmptyList,
	type List,
	type Operand,
	type Pipe,
	type Statement,
	type Variable,
} from "./nodes.ts";
import { readNumber } from "./number-literal.ts";
import { type ClosedBlock, describeOpenBlock, findSyntaxAdvice } from "./syntax-advice.ts";
import { describeToken, type Token, type TokenType } from "./token.ts";
import { unquote } from "./unquote.ts";

/** Text and options for the parser. */
export type ParserOptions = {
	readonly name: string;
	readonly text: string;
	/** The left and right delimiters, usually `{{` and `}}`. */
	readonly left: string;
	readonly right: string;
	readonly isFunction: (name: string) => boolean;
	/** Whether a missing `end` is reported at its block instead of the text's end, and swapped arguments are refused. */
	readonly isStrict?: boolean | undefined;
};

/**
 * Maximum nesting of parentheses and control structures, so that no function that walks the tree can overflow the
 * stack. This is stricter than Go, which limits only parentheses and has a higher limit.
 */
const depthMax = 250;

/**
 * Parses a text and returns the templates that it defines, keyed by name. The text itself is included under its own
 * name.
 *
 * @throws TemplateError `TEMPLATE_PARSE`
 */
export function parseTemplates(options: ParserOptions): Map<string, List> {
	const { name, text, left, right, isFunction } = options;
	const notKeywords = new Set(["break", "continue"].filter(isFunction));
	const parser: Parser = {
		...options,
		lexPart: createLexer(text, { left, right, notKeywords }),
		tokens: [],
		next: 0,
		furthestAt: 0,
		actionAt: undefined,
		lastActionAt: 0,
		closed: [],
		depth: 0,
		definitions: new Map(),
		scope: newScope(),
	};

	const statements: Statement[] = [];
	while (peek(parser).type !== "eof") {
		if (acceptDefine(parser)) parseDefinition(parser);
		else {
			const item = parseItem(parser);
			if (isEnd(item)) failAtAction(parser, `unexpected ${describeEnd(item)}`, noOpenBlockAdvice);
			statements.push(item);
		}
	}

	define(parser, name, statements);
	return parser.definitions;
}

/** The state of the parser, which is a recursive descent parser that follows Go's text/template/parse. */
type Parser = ParserOptions & {
	readonly lexPart: () => readonly Token[] | undefined;
	/** The tokens of the current part. The parser never backs up into an earlier action, so those are not kept. */
	tokens: readonly Token[];
	/** Index of the next token to read. */
	next: number;
	/** Offset of the last token that was examined; errors are reported on its line. */
	furthestAt: number;
	/** Offset at which the current action starts; undefined outside actions. */
	actionAt: number | undefined;
	/** Offset at which the current or the last action starts. */
	lastActionAt: number;
	readonly closed: ClosedBlock[];
	depth: number;
	readonly definitions: Map<string, List>;
	scope: Scope;
};

/** The state that is local to each definition: its variables, and the number of enclosing `range` loops. */
type Scope = { readonly variables: string[]; rangeDepth: number };

const newScope = (): Scope => ({ variables: ["$"], rangeDepth: 0 });

/**
 * `{{end}}` or `{{else}}`, which end a list of statements. For `{{else if ...}}` and `{{else with ...}}`,
 * `chainedKeyword` is the token after `else`.
 */
type End = { readonly kind: "end" | "else"; readonly chainedKeyword: Token | undefined };

function isEnd(item: Statement | End): item is End {
	return item.kind === "end" || item.kind === "else";
}

function describeEnd(end: End): string {
	return `{{${end.kind}}}`;
}

/** Returns a list without the room for 16 more items that `push` reserves, which would be most of the tree's size. */
function trimmed<Item>(items: readonly Item[]): readonly Item[] {
	return items.slice();
}

// ------------------------------------------------------------------------------------------------ tokens

const noOpenBlockAdvice = "no block is open here; remove it, or open one with if, range or with";

/** Fails at the last token that was examined. A common mistake in the current action takes precedence over `advice`. */
function fail(parser: Parser, reason: string, advice?: string): never {
	const { name, text, left, right, actionAt, furthestAt } = parser;
	const habit = actionAt === undefined ? undefined : findSyntaxAdvice(text, actionAt, left, right);
	// An action that is not closed is noticed only in a later line.
	const isEarlier = parser.isStrict && habit !== undefined && text.slice(actionAt, furthestAt).includes("\n");
	throw parseError(name, { text, offset: isEarlier ? (actionAt ?? 0) : furthestAt }, reason, habit ?? advice);
}

/** Fails because of an action whose syntax is valid. The error is at `at` only if the parser is strict. */
function failAtAction(parser: Parser, reason: string, advice: string, at = parser.lastActionAt): never {
	const { name, text, isStrict, furthestAt } = parser;
	throw parseError(name, { text, offset: isStrict ? at : furthestAt }, reason, advice);
}

function lineAt({ text }: Parser, offset: number): number {
	return text.slice(0, offset).split("\n").length;
}

function peek(parser: Parser): Token {
	if (parser.next === parser.tokens.length) {
		// At the end of the text, the last token repeats.
		parser.tokens = parser.lexPart() ?? parser.tokens.slice(-1);
		parser.next = 0;
	}

	const token = parser.tokens[parser.next] as Token;
	if (token.at > parser.furthestAt) parser.furthestAt = token.at;
	return token;
}

function read(parser: Parser): Token {
	const token = peek(parser);
	parser.next++;
	return token;
}

function peekNonSpace(parser: Parser): Token {
	let token = peek(parser);
	for (; token.type === "space"; token = peek(parser)) parser.next++;
	return token;
}

function readNonSpace(parser: Parser): Token {
	const token = peekNonSpace(parser);
	parser.next++;
	return token;
}

function expect(parser: Parser, type: TokenType, context: string): Token {
	const token = readNonSpace(parser);
	return token.type === type ? token : failUnexpected(parser, token, context);
}

/**
 * Fails because of an unexpected token, or with the lexer's message for an `error` token. `context` names the construct
 * that is being parsed.
 */
function failUnexpected(parser: Parser, token: Token, context: string): never {
	if (token.type !== "error") return fail(parser, `unexpected ${describeToken(token)} in ${context}`);
	const actionLine = lineAt(parser, parser.actionAt ?? token.at);
	if (actionLine === lineAt(parser, token.at)) return fail(parser, token.value);

	// The action spans several lines, so the message also says where it starts, without repeating the word "action".
	const origin = `started at ${parser.name}:${actionLine}`;
	const suffix = token.value.endsWith(" action") ? origin : `in action ${origin}`;
	return fail(parser, `${token.value} ${suffix}`);
}

/** Enters a nested construct, and fails if the nesting is too deep. The caller decrements the depth afterwards. */
function descend(parser: Parser): void {
	if (++parser.depth > depthMax) fail(parser, "max expression depth exceeded");
}

// -------------------------------------------------------------------------------------------- definitions

/** Consumes `{{define` and returns true if it comes next. Otherwise consumes nothing. */
function acceptDefine(parser: Parser): boolean {
	if (peek(parser).type !== "leftDelimiter") return false;

	const start = parser.next;
	parser.lastActionAt = read(parser).at;
	if (readNonSpace(parser).type === "define") return true;
	parser.next = start;
	return false;
}

function parseDefinition(parser: Parser): void {
	const context = "define clause";
	const name = parseTemplateName(parser, context);
	expect(parser, "rightDelimiter", context);
	define(parser, name, parseDefinedList(parser, context));
}

/** Parses the statements of a `define` or `block`, which is a separate template with its own variables. */
function parseDefinedList(parser: Parser, context: string): List {
	const blockAt = parser.lastActionAt;
	const outer = parser.scope;
	parser.scope = newScope();

	const { list, end } = parseList(parser, blockAt);
	if (end.kind !== "end") failAtAction(parser, `unexpected ${describeEnd(end)} in ${context}`, noOpenBlockAdvice);

	parser.scope = outer;
	return list;
}

/**
 * Adds a definition. A name can only be defined twice if one of the definitions is empty, and the other one is then
 * used.
 */
function define(parser: Parser, name: string, list: List): void {
	const existing = parser.definitions.get(name);
	if (existing === undefined || isEmptyList(existing)) parser.definitions.set(name, list);
	else if (!isEmptyList(list)) fail(parser, `template: multiple definition of template ${quote(name)}`);
}

function parseTemplateName(parser: Parser, context: string): string {
	const token = readNonSpace(parser);
	if (token.type !== "string") return failUnexpected(parser, token, context);
	return unquote(token.value) ?? fail(parser, "invalid syntax");
}

// --------------------------------------------------------------------------------------------- statements

/** Parses statements up to and including the `{{end}}` or `{{else}}` that ends the block at `blockAt`. */
function parseList(parser: Parser, blockAt: number): { readonly list: List; readonly end: End } {
	descend(parser);
	const list: Statement[] = [];

	while (peekNonSpace(parser).type !== "eof") {
		const item = parseItem(parser);
		if (isEnd(item)) {
			parser.depth--;
			if (item.kind === "end") parser.closed.push({ at: blockAt, endAt: parser.lastActionAt });
			return { list: trimmed(list), end: item };
		}
		list.push(item);
	}

	return failAtAction(parser, "unexpected EOF", describeOpenBlock(parser.text, blockAt, parser.closed), blockAt);
}

function parseItem(parser: Parser): Statement | End {
	const token = readNonSpace(parser);
	if (token.type === "text") return { kind: "text", at: token.at, text: token.value };
	if (token.type !== "leftDelimiter") return failUnexpected(parser, token, "input");

	parser.actionAt = token.at;
	parser.lastActionAt = token.at;
	const item = parseAction(parser);
	parser.actionAt = undefined;
	return item;
}

/** Parses what follows a left delimiter. */
function parseAction(parser: Parser): Statement | End {
	const token = readNonSpace(parser);
	const { type } = token;
	if (type === "if" || type === "with" || type === "range") return parseBranch(parser, type);
	if (type === "else") return parseElse(parser);
	if (type === "end") return parseEnd(parser);
	if (type === "template") return parseInvocation(parser);
	if (type === "block") return parseBlock(parser);
	if (type === "break" || type === "continue") return parseJump(parser, token, type);

	parser.next--;
	return { kind: "action", at: token.at, pipe: parsePipe(parser, "command", "rightDelimiter") };
}

function parseEnd(parser: Parser): End {
	expect(parser, "rightDelimiter", "end");
	return { kind: "end", chainedKeyword: undefined };
}

/** Parses what follows `{{else`. `{{else if` and `{{else with` mean `{{else}}{{if` and `{{else}}{{with`. */
function parseElse(parser: Parser): End {
	const token = peekNonSpace(parser);
	if (token.type === "if" || token.type === "with") return { kind: "else", chainedKeyword: token };
	expect(parser, "rightDelimiter", "else");
	return { kind: "else", chainedKeyword: undefined };
}

function parseJump(parser: Parser, token: Token, kind: "break" | "continue"): Statement {
	const next = readNonSpace(parser);
	if (next.type !== "rightDelimiter") failUnexpected(parser, next, `{{${kind}}}`);
	if (parser.scope.rangeDepth === 0) fail(parser, `{{${kind}}} outside {{range}}`);
	return { kind, at: token.at };
}

/** Parses the rest of `{{template "name" pipe}}`. The node's position is that of the name. */
function parseInvocation(parser: Parser): Statement {
	const context = "template clause";
	const { at } = peekNonSpace(parser);
	const name = parseTemplateName(parser, context);

	if (readNonSpace(parser).type === "rightDelimiter") return { kind: "template", at, name, pipe: undefined };
	parser.next--;
	return { kind: "template", at, name, pipe: parsePipe(parser, context, "rightDelimiter") };
}

/** Parses `{{block "name" pipe}} ... {{end}}`, which defines a template and invokes it. */
function parseBlock(parser: Parser): Statement {
	const context = "block clause";
	const token = peekNonSpace(parser);
	const name = parseTemplateName(parser, context);
	const pipe = parsePipe(parser, context, "rightDelimiter");
	define(parser, name, parseDefinedList(parser, context));
	return { kind: "template", at: token.at, name, pipe };
}

/**
 * Parses the rest of `{{if`, `{{with` or `{{range` up to its `{{end}}`. Variables that are declared inside go out of
 * scope there.
 */
function parseBranch(parser: Parser, kind: "if" | "with" | "range", blockAt = parser.lastActionAt): Statement {
	const outerVariableCount = parser.scope.variables.length;
	const pipe = parsePipe(parser, kind, "rightDelimiter");

	if (kind === "range") parser.scope.rangeDepth++;
	const { list: body, end } = parseList(parser, blockAt);
	if (kind === "range") parser.scope.rangeDepth--;

	const otherwise = end.kind === "else" ? parseElseBranch(parser, kind, end, blockAt) : undefined;
	parser.scope.variables.length = outerVariableCount;
	return { kind, at: pipe.at, pipe, body, otherwise };
}

function parseElseBranch(parser: Parser, kind: "if" | "with" | "range", start: End, blockAt: number): List {
	// `{{else if ...}}` is parsed as a nested branch, which also consumes the `{{end}}` that both share.
	if (kind !== "range" && start.chainedKeyword?.type === kind) {
		readNonSpace(parser);
		descend(parser);
		const branch = parseBranch(parser, kind, blockAt);
		parser.depth--;
		return [branch];
	}

	const { list, end } = parseList(parser, blockAt);
	if (end.kind !== "end") {
		const advice = "the block already has an else; close it with {{ end }}, or use else if before the last else";
		failAtAction(parser, `expected end; found ${describeEnd(end)}`, advice);
	}
	return list;
}

// ---------------------------------------------------------------------------------------------- pipelines

/** Operands that are plain values: they have no fields and cannot receive the value of the previous command. */
const plainValueKinds: ReadonlySet<Operand["kind"]> = new Set(["bool", "dot", "nil", "number", "string"]);

function parsePipe(parser: Parser, context: string, end: "rightDelimiter" | "rightParen"): Pipe {
	const { at } = peekNonSpace(parser);
	const { variables, isAssignment } = parseVariables(parser, context);

	const commands: Command[] = [];
	for (;;) {
		const token = readNonSpace(parser);
		if (token.type === end) break;
		if (token.type !== "leftParen" && termReaders[token.type] === undefined)
			return failUnexpected(parser, token, context);
		parser.next--;
		commands.push(parseCommand(parser));
	}

	if (commands.length === 0) fail(parser, `missing value for ${context}`);
	commands.forEach((command, i) => {
		const first = command.words[0];
		if (i > 0 && first !== undefined && plainValueKinds.has(first.kind)) {
			fail(parser, `non executable command in pipeline stage ${i + 1}`);
		}
		// A later stage gets its last argument from the pipe.
		if (i === 0 && parser.isStrict) checkArgumentOrder(parser, command);
	});

	return { kind: "pipe", at, variables, isAssignment, commands: trimmed(commands) };
}

function checkArgumentOrder(parser: Parser, { at, words: [callee, ...operands] }: Command): void {
	if (callee?.kind !== "identifier") return;
	const literals = operands.map((operand) => (operand.kind === "string" ? operand.value : undefined));
	const advice = findSwappedArguments(callee.name, literals);
	if (advice !== undefined) failAtAction(parser, "the arguments are in the wrong order", advice, at);
}

/**
 * Reads `$x :=` or `$x =`, and in a range also `$i, $x :=`. If the pipeline does not start with one of these, it
 * consumes nothing.
 */
function parseVariables(
	parser: Parser,
	context: string,
): { readonly variables: readonly string[]; readonly isAssignment: boolean } {
	const variables: string[] = [];
	for (;;) {
		const start = parser.next;
		const variable = peekNonSpace(parser);
		if (variable.type !== "variable") return { variables, isAssignment: false };

		read(parser);
		const next = readNonSpace(parser);
		if (next.type === "assign" || next.type === "declare") {
			variables.push(variable.value);
			parser.scope.variables.push(variable.value);
			return { variables, isAssignment: next.type === "assign" };
		}

		// Without `:=`, `=` or a comma after it, the variable is an operand, so the parser backs up.
		if (next.type !== "char" || next.value !== ",") {
			parser.next = start;
			return { variables, isAssignment: false };
		}

		variables.push(variable.value);
		parser.scope.variables.push(variable.value);
		if (context !== "range" || variables.length > 1) fail(parser, `too many declarations in ${context}`);
		const { type } = peekNonSpace(parser);
		if (type !== "variable" && type !== "rightDelimiter" && type !== "rightParen") {
			fail(parser, "range can only initialize variables");
		}
	}
}

/** Parses operands separated by spaces, up to a `|` (which is consumed) or the end of the pipeline (which is not). */
function parseCommand(parser: Parser): Command {
	const { at } = peekNonSpace(parser);
	const words: Operand[] = [];
	for (;;) {
		const first = peekNonSpace(parser);
		const term = first.type === "leftParen" ? parseParenthesized(parser) : parseTerm(parser);
		if (term !== undefined) words.push(parseFieldsAfter(parser, term));

		const token = read(parser);
		if (token.type === "space") continue;
		if (token.type === "rightDelimiter" || token.type === "rightParen") parser.next--;
		else if (token.type !== "pipe") failUnexpected(parser, token, "operand");
		break;
	}

	if (words.length === 0) fail(parser, "empty command");
	return { kind: "command", at, words: trimmed(words) };
}

function parseParenthesized(parser: Parser): Pipe {
	read(parser);
	descend(parser);
	const pipe = parsePipe(parser, "parenthesized pipeline", "rightParen");
	parser.depth--;
	return pipe;
}

/** Parses any fields that follow a term, as in `$x.a.b` or `(f 1).c`, and returns the term with them. */
function parseFieldsAfter(parser: Parser, term: Operand): Operand {
	if (peek(parser).type !== "field") return term;

	const { at } = peek(parser);
	const path: string[] = [];
	while (peek(parser).type === "field") path.push(read(parser).value.slice(1));

	if (plainValueKinds.has(term.kind)) fail(parser, `unexpected . after term ${quote(describe(term))}`);
	if (term.kind === "field") return { kind: "field", at, path: [...term.path, ...path] };
	if (term.kind === "variable") return { kind: "variable", at, name: term.name, path: [...term.path, ...path] };
	return { kind: "chain", at, start: term, path };
}

/** Parses an operand without parentheses and fields; returns undefined, and reads nothing, if no operand follows. */
function parseTerm(parser: Parser): Operand | undefined {
	const token = readNonSpace(parser);
	const readTerm = termReaders[token.type];
	if (readTerm !== undefined) return readTerm(parser, token);
	parser.next--;
	return undefined;
}

const termReaders: Readonly<Partial<Record<TokenType, (parser: Parser, token: Token) => Operand>>> = {
	identifier: (parser, { at, value }) => {
		if (!parser.isFunction(value)) fail(parser, `function ${quote(value)} not defined`, nameAdvice(parser, at, value));
		return { kind: "identifier", at, name: value };
	},

	dot: (_parser, { at }) => ({ kind: "dot", at }),
	nil: (_parser, { at }) => ({ kind: "nil", at }),
	bool: (_parser, { at, value }) => ({ kind: "bool", at, value: value === "true" }),
	variable: (parser, token) => parseVariableReference(parser, token),
	field: (_parser, { at, value }) => ({ kind: "field", at, path: [value.slice(1)] }),

	number: (parser, { at, value }) => {
		const forms = readNumber(value);
		if ("reason" in forms) return fail(parser, forms.reason);

		const isHexInteger = /^0[xX]/.test(value) && !/[pP]/.test(value);
		const isWrittenAsFloat = !isHexInteger && !value.startsWith("'") && /[.eEpP]/.test(value);
		return { kind: "number", at, text: value, forms, isWrittenAsFloat };
	},

	string: (parser, { at, value }) => {
		const text = unquote(value) ?? fail(parser, "invalid syntax");
		return { kind: "string", at, quoted: value, value: text };
	},
};

/** Explains a name that is no function, if it may be a variable, a field or a text. */
function nameAdvice({ scope, text, isFunction }: Parser, at: number, name: string): string | undefined {
	if (scope.variables.includes(`$${name}`)) return `a variable begins with $; write $${name}`;
	if (name === "this") return "write a dot for the current element";

	const hasArgument = /^\s+["`(.$\w]/.test(text.slice(at + name.length, at + name.length + 20));
	if (hasArgument) return undefined;
	if (/^[A-Z][a-z]|^ID$/.test(name)) return `a field begins with a dot; write .${name}`;

	const [, wordBefore = ""] = /(\w+)\s+$/.exec(text.slice(Math.max(0, at - 40), at)) ?? [];
	const isArgument = isFunction(wordBefore) && wordBefore !== "len";
	return isArgument ? "put a text in double quotes, and a dot before a field" : undefined;
}

function parseVariableReference(parser: Parser, token: Token): Variable {
	const { variables } = parser.scope;
	if (!variables.includes(token.value)) {
		const similar =
			variables.length > 1
				? nearest(
						token.value.slice(1),
						variables.map((name) => name.slice(1)),
					)
				: "";
		const scope = `declare it with ${token.value} := ..., which lasts until the end of its block; env reads the environment`;
		const advice = similar ? `did you mean $${similar}?` : scope;
		failAtAction(parser, `undefined variable ${quote(token.value)}`, advice, token.at);
	}
	return { kind: "variable", at: token.at, name: token.value, path: [] };
}
