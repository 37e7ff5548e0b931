import { nearest } from "../../lib/text/nearest.ts";
import { UnknownField } from "../gotmpl/index.ts";

/** Returns the remedy for a field that a record does not have. */
export function fieldAdvice(name: string, known: readonly string[]): string {
	const meant = known.find((field) => field.toLowerCase() === name.toLowerCase()) ?? nearest(name, known);
	return meant === undefined ? `the fields are ${known.join(", ")}` : `did you mean ${meant}?`;
}

/** Adds that remedy to the error of a Go template, if it is about an unknown field. */
export function addFieldAdvice(error: Error): void {
	for (let { cause } = error; cause instanceof Error; { cause } = cause) {
		if (cause instanceof UnknownField) error.message += `; ${fieldAdvice(cause.field, cause.known)}`;
	}
}
