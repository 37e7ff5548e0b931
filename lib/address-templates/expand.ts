import { DiscoError, errorMessage } from "../errors.ts";
import { attributes } from "./attributes.ts";
import { functions, type PipeValue } from "./functions.ts";
import { type InterfaceAddress, interfaceAddresses } from "./interface-address.ts";

/**
 * Replaces each `{{ ... }}` in a string with information about this machine's addresses. The expressions are pipelines
 * of go-sockaddr functions, such as `{{ GetPrivateInterfaces | include "network" "10.0.0.0/8" | attr "address"
 * }}`. A string without expressions is returned unchanged. `knownAddresses` replaces the machine's addresses if it is
 * given.
 *
 * Errors: `CONFIG_INVALID` if a template is invalid, and `ADDRESS_NONE` if the result is empty. Their messages name the
 * configuration key `key`.
 */
export function expandAddresses(key: string, text: string, knownAddresses?: readonly InterfaceAddress[]): string {
	if (!text.includes("{{")) return text;

	const addresses = knownAddresses ?? interfaceAddresses();
	const expanded = text
		.replaceAll(expressionPattern, (_, expression: string) => {
			try {
				const value = evaluate(expression, addresses);
				if (typeof value === "string") return value;
				throw new Error('the result is a list of addresses; add | attr "address" or | join "address" " "');
			} catch (error) {
				throw configError(`${key}: {{${expression}}}: ${errorMessage(error)}`);
			}
		})
		.trim();

	if (expanded.includes("{{")) throw configError(`${key}: "${text}" has a {{ without a matching }}`);
	if (expanded === "") {
		const addressList = addresses.map((each) => `${each.name} ${attributes["string"]?.(each)}`).join(", ");
		throw new DiscoError(
			"ADDRESS_NONE",
			`${key}: "${text}" selects no address; this machine has ${addressList || "none"}`,
		);
	}
	return expanded;
}

/** Matches `{{ ... }}` and captures the expression. It skips over quoted strings, because they may contain "}}". */
const expressionPattern = /\{\{-?((?:"(?:[^"\\]|\\.)*"|`[^`]*`|[^"`])*?)-?\}\}/g;

/**
 * Evaluates a pipeline. The first call receives the machine's addresses, and each later call receives the result of the
 * previous one.
 */
function evaluate(expression: string, addresses: readonly InterfaceAddress[]): PipeValue {
	let value: PipeValue = addresses;
	for (const [position, words] of parsePipeline(expression).entries()) {
		const [name = "", ...args] = words;
		// In Go templates, "." is the input, which is the list of all addresses here.
		if (name === "." && position === 0 && args.length === 0) continue;

		const templateFunction = Object.hasOwn(functions, name) ? functions[name] : undefined;
		if (templateFunction === undefined) {
			throw new Error(`unknown function "${name}"; use one of ${Object.keys(functions).join(", ")}`);
		}

		if (templateFunction.isSource === true && position > 0) throw new Error(`${name} must be the first function`);
		if (templateFunction.isSource !== true && position === 0) {
			throw new Error(`${name} needs addresses; begin with GetAllInterfaces | ${name}`);
		}
		if (args.length !== templateFunction.arity) {
			const expected = templateFunction.arity === 1 ? "one argument" : `${templateFunction.arity} arguments`;
			throw new Error(`${name} takes ${expected}, not ${args.length}`);
		}
		if (typeof value === "string") throw new Error(`${name} needs a list of addresses, not a string`);

		value = templateFunction.run(args, value);
	}

	return value;
}

/**
 * Splits a pipeline into calls, and each call into words. Strings are unquoted, and all other words are kept as they
 * are.
 */
function parsePipeline(expression: string): string[][] {
	const calls: string[][] = [[]];
	const tokenPattern = /\s*(?:("(?:[^"\\]|\\.)*")|`([^`]*)`|(\|)|([^\s|"`()]+))\s*/y;

	while (tokenPattern.lastIndex < expression.length) {
		const match = tokenPattern.exec(expression);
		if (match === null) throw new Error("only function calls, quoted strings and | are supported");

		const [, quoted, backquoted, pipe, bareWord] = match;
		if (pipe !== undefined) calls.push([]);
		else if (quoted !== undefined) calls.at(-1)?.push(unquote(quoted));
		else calls.at(-1)?.push(backquoted ?? bareWord ?? "");
	}

	if (calls.some((call) => call.length === 0)) throw new Error("a function is missing");
	return calls;
}

function unquote(text: string): string {
	try {
		return JSON.parse(text) as string;
	} catch {
		throw new Error(`${text} is not a valid string`);
	}
}

function configError(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
