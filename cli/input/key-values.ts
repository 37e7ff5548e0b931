import { DiscoError } from "../../lib/errors.ts";

/** Parses `key=value` arguments. Fails with `FLAG_VALUE_INVALID`. */
export function parseKeyValues(words: readonly string[] | undefined, flag: string): Readonly<Record<string, string>> {
	return Object.fromEntries(
		(words ?? []).map((word) => {
			const equalsIndex = word.indexOf("=");
			if (equalsIndex < 1)
				throw new DiscoError("FLAG_VALUE_INVALID", `option -${flag}: "${word}" is not of the form key=value`);
			return [word.slice(0, equalsIndex), word.slice(equalsIndex + 1)];
		}),
	);
}
