import { DiscoError } from "../errors.ts";

/** Throws an error about a position in a YAML text. */
export type Fail = (offset: number, message: string) => never;

/**
 * An error in a YAML text, with the code `YAML_INVALID`. Its message begins with `name` and the line number. Without a
 * name, it follows the format of Go's yaml library.
 */
export class YamlError extends DiscoError {
	/** Lines and columns start at 1. `column` counts UTF-16 code units. */
	readonly line: number;
	readonly column: number;
	/** The message without a position. */
	readonly reason: string;

	constructor(name: string | undefined, { line, col }: { line: number; col: number }, reason: string) {
		super("YAML_INVALID", `${name === undefined ? "yaml:" : `${name},`} line ${line}: ${reason}`);
		this.line = line;
		this.column = col;
		this.reason = reason;
	}
}
