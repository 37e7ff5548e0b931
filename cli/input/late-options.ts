import { existsSync } from "node:fs";
import { type FlagSpecs, type ParsedFlags, parseFlags } from "../../lib/options/flags.ts";

/**
 * Describes the arguments of a command if they may begin with a dash. A function returns whether all words from the first argument on are
 * valid as arguments. `command` means that they are the command line of another program, with options of its own.
 */
export type LiteralArguments = "command" | ((words: readonly string[]) => boolean);

/** For commands whose arguments are files. */
export const existingFiles: LiteralArguments = (words) => words.every((path) => existsSync(path));

/**
 * Reads options before and after the arguments. If the command can use all words after its first argument as arguments, they stay
 * arguments as in Consul, so that `kv put key -5` keeps its meaning.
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
		warn(`-${name} is used as an argument here; to use it as an option, write it before the arguments`);
	return early;
}
