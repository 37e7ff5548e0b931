import { DiscoError } from "../errors.ts";
import type { FlagSpecs } from "./flags.ts";

/**
 * Adds a hint to a command-line error if it looks as if an unquoted command lost its arguments, as in
 * `-exec nginx -s reload`.
 */
export function withQuotingAdvice(error: unknown, args: readonly string[], specs: FlagSpecs): unknown {
	if (!(error instanceof DiscoError)) return error;

	for (const [index, word] of args.entries()) {
		// Look only at options that can take a command, and are followed by another word after their value.
		const [, name, attachedValue] = commandOptionPattern.exec(word) ?? [];
		const followingWords = args.slice(index + 1);
		const [value = "", nextWord] = attachedValue === undefined ? followingWords : [attachedValue, ...followingWords];
		if (name === undefined || nextWord === undefined) continue;

		const wasQuoted = /\s/.test(value);
		if (!containsCommand(name, value) || isKnownOption(nextWord, specs) || wasQuoted) continue;

		return new DiscoError(
			error.code,
			`${error.message}; a command with arguments needs quotes, as in -${name} '${value} ...'`,
		);
	}

	return error;
}

/** Matches an option that can take a command, and captures its name and any value after `=`. */
const commandOptionPattern = /^--?(exec|check|verify|template|on-change)(?:=(.*))?$/s;

/** -on-change contains a command only as `exec=COMMAND`, and -template only as `SOURCE:DESTINATION:COMMAND`. */
function containsCommand(optionName: string, value: string): boolean {
	if (optionName === "on-change") return value.startsWith("exec=");
	if (optionName === "template") return value.split(":").length > 2;
	return true;
}

function isKnownOption(word: string, specs: FlagSpecs): boolean {
	const name = /^--?([^=]+)/.exec(word)?.[1] ?? "";
	return Object.hasOwn(specs, name);
}
