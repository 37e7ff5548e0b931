import type { Lookup, Rendering } from "../runner/index.ts";

const byteOrderMark = "\ufeff";
/**
 * The forms that a byte-order mark can have in the output: the character itself, and the escapes that `toYAML` and
 * `quoteFor` write for it.
 */
const markForms = [byteOrderMark, "\\ufeff", "\\uFEFF"] as const;

/**
 * Matches a leading byte-order mark and captures up to eight characters after it, which are used to find that value in
 * the output. It stops at any character that JSON, YAML or quoting might escape.
 */
const markedPrefix = /^\ufeff([^\s"'\\<>&\p{Cc}]{0,8})/u;

/**
 * Removes byte-order marks from the output if they came from the start of a key's value, which happens when the value
 * was loaded from a file. The marks are removed from the output rather than from the input, so that an error from a
 * function can still show them. All other characters are kept.
 */
export function withoutValueMarks(rendering: Rendering, lookup: Lookup): Rendering {
	const { result, used } = rendering;
	if (!("text" in result) || !markForms.some((form) => result.text.includes(form))) return rendering;

	const prefixes = new Set(
		used
			.flatMap((dependency) => keyValues(lookup(dependency)?.value))
			.flatMap((value) => markedPrefix.exec(value)?.[1] ?? []),
	);

	let { text } = result;
	for (const prefix of prefixes) for (const form of markForms) text = text.replaceAll(form + prefix, () => prefix);
	return { ...rendering, result: { text } };
}

/** Returns the value of a single key, or those values in a list of keys that start with a byte-order mark. */
function keyValues(data: unknown): readonly string[] {
	if (typeof data === "string") return [data];
	if (!Array.isArray(data)) return [];
	return data.flatMap((record: { readonly Value?: unknown } | null) => {
		const value = record?.Value;
		return typeof value === "string" && value.startsWith(byteOrderMark) ? [value] : [];
	});
}
