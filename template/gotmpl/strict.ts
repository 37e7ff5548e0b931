/** Finds the mistakes for which Go prints something meaningless instead of failing. */
import { describeType } from "./advice.ts";
import { Advice } from "./error.ts";
import { sprintf } from "./format/printf.ts";
import { plainText } from "./format/value.ts";
import { fail, type State } from "./state.ts";
import { anyType, type GoType } from "./types.ts";
import { type GoValue, goFunc, typeOf } from "./values.ts";

/** The static type of the dot and of `$` where the main template has no data, so that no field can ever exist. */
export const noDataType: GoType = { ...anyType };
/** The same for a defined template that was called without data. Its other callers may pass fields that it tests. */
export const noArgumentType: GoType = { ...anyType };

/** Fails because a field is read where there is no data. */
export function failWithoutData(state: State, staticType: GoType): never {
	const advice =
		staticType === noDataType
			? 'a field needs a record, as inside {{ range service "web" }} ... {{ end }}; an outer record needs a variable, as in range $s := services'
			: 'pass the record in the call, as in {{ template "name" . }}';
	return fail(state, "there is no data here", new Advice(advice));
}

/** Fails if a value would be printed in Go's notation for records, such as `{10.0.0.1 80}`. */
export function checkPrintable(state: State, type: GoType | undefined): void {
	if (type === undefined || type.methods.has("String") || type.methods.has("Error")) return;

	const fields = recordFields(type);
	if (fields !== undefined)
		fail(state, "a record cannot be printed", new Advice(`print one of its fields (${fields}), or use toJSON`));

	if (type.kind === "slice" && recordFields(type.elem) !== undefined) {
		const advice = `loop over it with range, and print fields (${recordFields(type.elem)}), or use toJSON`;
		fail(state, "a list of records cannot be printed", new Advice(advice));
	}

	// Whether a value from JSON or YAML is a map depends on the data, so that is no mistake of the template.
	if (type.kind === "map" && type.elem.kind !== "interface")
		fail(state, "a map cannot be printed", new Advice("print one of its keys, loop over it with range, or use toJSON"));
}

/** Lists the fields of a record that has no text of its own. Returns undefined for other types. */
function recordFields(type: GoType): string | undefined {
	if (type.methods.has("String") || type.methods.has("Error")) return undefined;
	if (type.kind === "pointer") return recordFields(type.elem);
	return type.kind === "struct" ? [...type.fields.keys()].map((name) => `.${name}`).join(", ") : undefined;
}

/** Matches Go's notes about a wrong format, such as `%!s(int=80)`. A map's missing key, `%!s(<nil>)`, is not one. */
const formatNote = /%!(.?)\((?!<nil>)(EXTRA|MISSING)?/u;

/** A `printf` that fails instead of writing such a note into its result. */
export const strictPrintf = goFunc("func(string, ...any) string", (format: string, ...values: GoValue[]) => {
	const text = sprintf(format, values);
	const [note, verb, count] = formatNote.exec(text) ?? [];
	// The data itself may look like a note.
	if (note === undefined || format.includes("%!") || values.some((value) => plainText(value).includes("%!")))
		return text;

	if (count !== undefined)
		throw new Error(`the format has ${count === "EXTRA" ? "fewer" : "more"} verbs than there are values`);
	const types = values.map((value) => describeType(typeOf(value))).join(", then ") || "missing";
	throw new Error(`the verb %${verb} does not fit its value`, {
		cause: new Advice(
			`the values are ${types}; use %s for a string, %d for an integer, %v for any value, and %% for %`,
		),
	});
});
