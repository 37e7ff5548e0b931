import { existsSync } from "node:fs";
import { type FlagSpecs, type ParsedFlags, parseFlags } from "../../lib/options/flags.ts";

/**
 * Describes the arguments of a command that accepts arguments starting with a dash. A function returns whether all
 * words from the first argument onward are valid arguments. `command` means that those words are another program's
 * command line, with its own options.
 */
export type LiteralArguments = "command" | ((words: readonly string[]) => boolean);

/** For commands whose arguments are files. */
export const existingFiles: LiteralArguments = (words) => words.every((path) => existsSync(path));

/**
 * Parses options both before and after the arguments. However, if all words from the first argument onward are valid
 * arguments, they are treated as arguments, as in Consul, so that `kv put key -5` keeps its meaning.
 */
export function parseCommandLine<const Specs extends FlagSpecs>(
	args: readonly string[],
	{ flags, literal }: { readonly flags: Specs; readonly literal?: LiteralArguments },
	warn: (text: string) => void,
): ParsedFlags<Specs> {
	const early = parseFlags(args, flags);
	if (literal === "command") return early;
	if (literal?.(early.rest) !== true) return parseFlags(args, flags, { anywhere: true });

	// Only the name is printed, because the value may be a token.
	const name = early.rest
		.map((word) => /^--?([^=]+)/.exec(word)?.[1] ?? "")
		.find((each) => Object.hasOwn(flags, each) || each === "h" || each === "help");
	if (name !== undefined && !args.includes("--"))
		warn(`-${name} is treated as an argument here; to use it as an option, put it before the arguments`);
	return early;
}
