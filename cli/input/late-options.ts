import { existsSync } from "node:fs";
import { type FlagSpecs, type ParsedFlags, parseFlags } from "../../lib/options/flags.ts";

/**
 * Tells the parser when words that start with a dash are arguments and not options.
 *
 * A function receives all words from the first argument onward, and returns true if they are all valid arguments.
 * `"command"` means that those words are always arguments, because they are another program's command line.
 */
export type LiteralArguments = "command" | ((words: readonly string[]) => boolean);

/** For commands whose arguments are files: the words count as arguments if they all name existing files. */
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
	// This parse accepts options only before the first argument.
	const leadingOnly = parseFlags(args, flags);
	if (literal === "command") return leadingOnly;
	if (literal?.(leadingOnly.rest) !== true) return parseFlags(args, flags, { anywhere: true });

	// Warn if an argument looks like one of the command's options. Print only its name, because its value may be a token.
	const optionName = leadingOnly.rest
		.map((word) => /^--?([^=]+)/.exec(word)?.[1] ?? "")
		.find((each) => Object.hasOwn(flags, each) || each === "h" || each === "help");
	if (optionName !== undefined && !args.includes("--"))
		warn(`-${optionName} is treated as an argument here; to use it as an option, put it before the arguments`);
	return leadingOnly;
}
