import { DiscoError } from "../../lib/errors.ts";

/** Describes where and why a template failed. The error's `message` is the whole line as Go prints it. */
export type TemplateErrorDetails = {
	/**
	 * `parse`: the text is not a valid template. `exec`: the template is valid, but could not be executed with this data.
	 */
	readonly kind: "parse" | "exec";
	/** Name of the template text, as passed to `parse`. */
	readonly name: string;
	/** One-based line number in that text; 0 if an execution error has no position. */
	readonly line: number;
	/** The reason without the position. */
	readonly reason: string;
	/** Zero-based byte offset in the line (execution errors only). */
	readonly column?: number;
	/** Name of the template that was being executed, which may be a `define` within the text (execution errors only). */
	readonly executing?: string;
	/** Source text of the node that failed (execution errors only). */
	readonly at?: string;
	/** The error that a template function threw. */
	readonly cause?: unknown;
};

/**
 * The only error that `parse` and `execute` throw. Codes: `TEMPLATE_PARSE`, `TEMPLATE_EXECUTE`.
 *
 * The messages are Go's: `template: NAME:LINE: REASON` and `template: NAME:LINE:COLUMN: executing "T" at <AT>: REASON`.
 */
export class TemplateError extends DiscoError {
	readonly kind: "parse" | "exec";
	/** Name of the template text. */
	readonly template: string;
	/** One-based line number in the text. */
	readonly line: number;
	/** The reason without the position. */
	readonly reason: string;
	/** Zero-based byte offset in the line; undefined for parse errors. */
	readonly column: number | undefined;
	/** Name of the template that was being executed, which may be a `define` within the text. */
	readonly executing: string | undefined;
	/** Source text of the node that failed. */
	readonly at: string | undefined;

	constructor(details: TemplateErrorDetails, message: string) {
		super(details.kind === "parse" ? "TEMPLATE_PARSE" : "TEMPLATE_EXECUTE", message, { cause: details.cause });
		this.name = "TemplateError";
		this.kind = details.kind;
		this.template = details.name;
		this.line = details.line;
		this.reason = details.reason;
		this.column = details.column;
		this.executing = details.executing;
		this.at = details.at;
	}
}

/** Returns a parse error with the message `template: NAME:LINE: REASON`. */
export function parseError(name: string, line: number, reason: string): TemplateError {
	return new TemplateError({ kind: "parse", name, line, reason }, `template: ${name}:${line}: ${reason}`);
}

/**
 * The `cause` of the execution error for a struct field that does not exist. `known` lists the fields that the struct
 * does have.
 */
export class UnknownField extends Error {
	readonly field: string;
	readonly known: readonly string[];

	constructor(field: string, known: readonly string[]) {
		super(`unknown field ${field}`);
		this.field = field;
		this.known = known;
	}
}
