import type { Lookup, Rendering } from "../runner/index.ts";

const byteOrderMark = "\ufeff";
/** The byte-order mark itself, and the escapes that `toYAML` and `quoteFor` write for it. */
const markForms = [byteOrderMark, "\\ufeff", "\\uFEFF"] as const;
/**
 * Matches a byte-order mark and the first characters after it, as long as they look the same in JSON, YAML and quoted
 * strings.
 */
const markedPrefix = /^\ufeff([^\s"'\\<>&\p{Cc}]{0,8})/u;

/**
 * Removes byte-order marks from the output if they came from a key's value, which happens when the value was loaded
 * from a file. Functions still see the mark, so that errors can show it. All other characters are kept.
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

/** Returns the values of a key or of a list of keys. */
function keyValues(data: unknown): readonly string[] {
	if (typeof data === "string") return [data];
	if (!Array.isArray(data)) return [];
	return data.flatMap((record: { readonly Value?: unknown } | null) => {
		const value = record?.Value;
		return typeof value === "string" && value.startsWith(byteOrderMark) ? [value] : [];
	});
}
