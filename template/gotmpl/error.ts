import { DiscoError } from "../../lib/errors.ts";

/** A place in a template's text, as an offset. */
export type Place = { readonly text: string; readonly offset: number };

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
	/** Where the mistake is. */
	readonly place?: Place;
	/** The error that a template function threw, or an explanation. */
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
	readonly place: Place | undefined;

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
		this.place = details.place;
	}
}

/** Returns a parse error with the message `template: NAME:LINE: REASON`. */
export function parseError(name: string, place: Place, reason: string, advice?: string): TemplateError {
	const line = place.text.slice(0, place.offset).split("\n").length;
	const cause = advice === undefined ? undefined : new Advice(advice);
	return new TemplateError({ kind: "parse", name, line, reason, place, cause }, `template: ${name}:${line}: ${reason}`);
}

/**
 * A `cause` that says how to correct the mistake. It is not a part of the error's message, which stays Go's. It must
 * not quote any data, because it is added after secrets have been masked.
 */
export class Advice extends Error {}

/**
 * The `cause` of the execution error for a struct field that does not exist. `known` lists the fields and methods that
 * the struct does have.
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

/** The `cause` of the error for an index into an empty list. `list` is the list's raw value. */
export class EmptyList extends Error {
	readonly list: unknown;

	constructor(list: unknown) {
		super("the list is empty");
		this.list = list;
	}
}
