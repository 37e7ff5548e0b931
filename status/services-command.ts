import { oneLine } from "../lib/text/index.ts";
import { shellWord } from "../lib/text/shell.ts";

/** The subcommands of `disco services`. A service with one of these names must be preceded by `--`. */
export const reservedWords: readonly string[] = ["deregister", "help", "list", "register", "weight"];

/** Returns the command that lists a service's instances, even if its name looks like a flag or a subcommand. */
export function servicesCommand(name: string): string {
	const needsSeparator = name.startsWith("-") || reservedWords.includes(name);
	return `disco services ${needsSeparator ? "-- " : ""}${oneLine(shellWord(name))}`;
}
