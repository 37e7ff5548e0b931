import type { Command } from "../../lib/process/command.ts";
import { shellWord } from "../../lib/text/shell.ts";

/** Matches `{{.Src}}`, with or without spaces. */
const sourcePlaceholder = /\{\{\s*\.Src\s*\}\}/g;

/** Returns whether the command contains `{{.Src}}`, the placeholder for the path of the new file. */
export function usesSourcePlaceholder(command: Command): boolean {
	const words = "argv" in command ? command.argv : [command.text];
	return words.some((word) => word.search(sourcePlaceholder) >= 0);
}

/** Returns the command with `path` in place of `{{.Src}}`. The path is quoted if the command is run by a shell. */
export function withSource(command: Command, path: string): Command {
	if ("argv" in command) return { argv: command.argv.map((word) => word.replace(sourcePlaceholder, () => path)) };

	return { text: command.text.replace(sourcePlaceholder, () => shellWord(path)) };
}
