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
		const [, name, inline] = /^--?(exec|check|verify|template|on-change)(?:=(.*))?$/s.exec(word) ?? [];
		const [value = "", next] = [...(inline === undefined ? [] : [inline]), ...args.slice(index + 1)];
		if (name === undefined || next === undefined) continue;

		// -on-change contains a command only as `exec=COMMAND`, and -template only as `SOURCE:DESTINATION:COMMAND`.
		const hasCommand =
			name === "on-change" ? value.startsWith("exec=") : name !== "template" || value.split(":").length > 2;
		const isNextWordKnownOption = Object.hasOwn(specs, /^--?([^=]+)/.exec(next)?.[1] ?? "");
		const wasQuoted = /\s/.test(value);
		if (!hasCommand || isNextWordKnownOption || wasQuoted) continue;

		return new DiscoError(
			error.code,
			`${error.message}; a command with arguments needs quotes, as in -${name} '${value} ...'`,
		);
	}

	return error;
}
