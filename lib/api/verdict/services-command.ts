import { oneLine } from "./one-line.ts";
import { shellWord } from "./shell-word.ts";

/** The words that `disco services` does not treat as the name of a service, unless they follow `--`. */
export const reservedWords: readonly string[] = ["deregister", "help", "list", "register"];

/** Returns the command that lists a service's instances, even if its name looks like a flag or a subcommand. */
export function servicesCommand(name: string): string {
	const needsSeparator = name.startsWith("-") || reservedWords.includes(name);
	return `disco services ${needsSeparator ? "-- " : ""}${oneLine(shellWord(name))}`;
}
