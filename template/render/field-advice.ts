import { nearest } from "../../lib/text/nearest.ts";
import { UnknownField } from "../gotmpl/index.ts";

/** Returns advice for an unknown field: a suggested correction, or else the list of known fields. */
export function fieldAdvice(name: string, known: readonly string[]): string {
	const suggestion = known.find((field) => field.toLowerCase() === name.toLowerCase()) ?? nearest(name, known);
	return suggestion === undefined ? `the available fields are ${known.join(", ")}` : `did you mean ${suggestion}?`;
}

/**
 * Appends the result of `fieldAdvice` to the error of a Go template, if any error in its chain of causes is about an
 * unknown field.
 */
export function addFieldAdvice(error: Error): void {
	for (let { cause } = error; cause instanceof Error; { cause } = cause) {
		if (cause instanceof UnknownField) error.message += `; ${fieldAdvice(cause.field, cause.known)}`;
	}
}
