import { DiscoError } from "../../lib/errors.ts";

/** The names that an expression can use. Each is a string or a function on strings. */
export interface TemplateScope {
	readonly [name: string]: string | ((...args: readonly string[]) => string);
}

/** Matches a name, a string in double quotes or backquotes, or the pipe between two steps. */
const tokenPattern = /\s*(?:([A-Za-z_]\w*)|"((?:[^"\\]|\\.)*)"|`([^`]*)`|(\|))/y;

/**
 * Expands the one-line templates used in prefixes and formats. They may contain `{{ name }}`,
 * `{{ function "argument" }}` and `{{ value | function "argument" }}`. As in Go templates, the piped value is the last
 * argument.
 *
 * Errors: `TEMPLATE_INVALID`, with the expression in its message, and any errors from the scope's functions.
 */
export function fillTemplate(template: string, scope: TemplateScope): string {
	const filled = template.replace(/\{\{-?([\s\S]*?)-?\}\}/g, (_, expression: string) => evaluate(expression, scope));
	// Any "{{" that remains after removing the complete expressions is unclosed.
	if (template.replace(/\{\{[\s\S]*?\}\}/g, "").includes("{{")) {
		throw new DiscoError("TEMPLATE_INVALID", `template "${template}": "{{" has no matching "}}"`);
	}
	return filled;
}

/**
 * Evaluates a pipeline. The first part of each step is a function or a value, and the other parts are its arguments.
 */
function evaluate(expression: string, scope: TemplateScope): string {
	let piped: string | undefined;
	for (const step of parseSteps(expression)) {
		const [head, ...rest] = step;
		if (head === undefined) throw templateError(expression, "an expression is empty");

		const args = rest.map((part) => partValue(part, expression, scope));
		if (piped !== undefined) args.push(piped);

		const definition = head.name === undefined ? undefined : lookup(head.name, expression, scope);
		if (typeof definition === "function") piped = definition(...args);
		else if (args.length > 0) throw templateError(expression, `${head.name ?? "a string"} does not accept an argument`);
		else piped = definition ?? head.text ?? "";
	}

	return piped ?? "";
}

/** A token in an expression: either a `name` from the scope, or the `text` of a string literal. */
interface Part {
	readonly name?: string;
	readonly text?: string;
}

/** Splits an expression at its pipes into steps, and each step into its parts. */
function parseSteps(expression: string): Part[][] {
	const parsed: Part[][] = [[]];
	tokenPattern.lastIndex = 0;

	while (expression.slice(tokenPattern.lastIndex).trim() !== "") {
		const match = tokenPattern.exec(expression);
		if (match === null) throw templateError(expression, "expected a name, a quoted string or |");

		const [, name, quoted, backquoted, pipe] = match;
		if (pipe !== undefined) parsed.push([]);
		else if (name !== undefined) parsed.at(-1)?.push({ name });
		else parsed.at(-1)?.push({ text: backquoted ?? (quoted ?? "").replace(/\\(.)/g, "$1") });
	}

	return parsed;
}

function partValue(part: Part, expression: string, scope: TemplateScope): string {
	if (part.name === undefined) return part.text ?? "";
	const definition = lookup(part.name, expression, scope);
	if (typeof definition === "function")
		throw templateError(expression, `${part.name} is a function; put it first, or after |`);
	return definition;
}

function lookup(name: string, expression: string, scope: TemplateScope): TemplateScope[string] {
	const definition = Object.hasOwn(scope, name) ? scope[name] : undefined;
	if (definition === undefined) {
		throw templateError(expression, `unknown name ${name}; known names are ${Object.keys(scope).join(", ")}`);
	}
	return definition;
}

function templateError(expression: string, reason: string): DiscoError {
	return new DiscoError("TEMPLATE_INVALID", `template {{${expression}}}: ${reason}`);
}
