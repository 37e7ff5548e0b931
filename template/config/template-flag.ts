import { DiscoError } from "../../lib/errors.ts";
import type { TemplateLayer } from "./layer.ts";

/**
 * Parses the `SRC[:DST[:CMD]]` value of `-template`. Everything after the second colon is the command, including any
 * more colons. A letter before `:\` is a drive letter, and on Windows so is a letter before `:/`. (consul-template
 * treats every single letter as a drive, so it reads `t:out` as one path.) Error: `TEMPLATE_FLAG_EMPTY`.
 */
export function parseTemplateFlag(text: string): TemplateLayer {
	if (text.trim() === "") {
		throw new DiscoError("TEMPLATE_FLAG_EMPTY", "option -template is empty; expected SOURCE:DESTINATION[:COMMAND]");
	}

	const [source, rest] = takePath(text);
	const [destination, command] = rest === undefined ? [undefined, undefined] : takePath(rest);
	return {
		source,
		...(destination === undefined || destination === "" ? {} : { destination }),
		...(command === undefined || command === "" ? {} : { command: { text: command } }),
	};
}

/** Matches a word that is an option, such as `-s` or `--config=x`, or an operator of the shell. */
const commandWordPattern = /\s(?:--?[a-zA-Z][\w-]*(?:[\s=]|$)|(?:&&|\|\|)\s)/;

/** Returns a warning if the destination in a value of `-template` looks like a command. */
export function destinationWarnings(text: string): readonly string[] {
	const { destination = "" } = parseTemplateFlag(text);
	if (!commandWordPattern.test(destination)) return [];

	return [
		`option -template: the destination ${JSON.stringify(destination)} looks like a command, but is used as a file name; to run a command, write SOURCE:DESTINATION:COMMAND`,
	];
}

const drivePrefixPattern = process.platform === "win32" ? /^[a-zA-Z]:[\\/]/ : /^[a-zA-Z]:\\/;

/** Returns the path before the next separating colon, and the text after it. */
function takePath(text: string): [path: string, rest: string | undefined] {
	const searchStart = drivePrefixPattern.test(text) ? 2 : 0;
	const colon = text.indexOf(":", searchStart);
	return colon < 0 ? [text, undefined] : [text.slice(0, colon), text.slice(colon + 1)];
}
