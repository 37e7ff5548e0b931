import { DiscoError } from "../errors.ts";
import { char } from "./characters.ts";

/** Throws an error about a position in a YAML text. */
export type Fail = (offset: number, message: string) => never;

/** An error in a YAML text, with the code `YAML_INVALID`. */
export class YamlError extends DiscoError {
	/** The position in UTF-16 code units. */
	readonly offset: number;
	/** The message without a position. */
	readonly reason: string;

	constructor(where: string, reason: string, offset: number) {
		super("YAML_INVALID", `${where}${reason}`);
		this.reason = reason;
		this.offset = offset;
	}
}

/**
 * Returns a function that throws errors for positions in a text. Messages begin with `name` and the line number.
 * Without a name, they follow the format of Go's yaml library.
 */
export function createFail(text: string, name: string | undefined): Fail {
	return (offset, message) => {
		const line = lineAt(text, offset);
		const where = name === undefined ? `yaml: line ${line}: ` : `${name}, line ${line}: `;
		throw new YamlError(where, message, offset);
	};
}

function lineAt(text: string, offset: number): number {
	let line = 1;
	for (let at = 0; at < offset; at++) {
		const code = text.charCodeAt(at);
		// Count CR, LF and CRLF as one line break each.
		if (code === char.carriageReturn || (code === char.lineFeed && text.charCodeAt(at - 1) !== char.carriageReturn))
			line++;
	}
	return line;
}
