import { DiscoError } from "../lib/errors.ts";
import { parseJson } from "./http/read.ts";

/**
 * Parses JSON without rounding the `Flags` of KV entries: they become numbers up to 2^53, and bigints above that.
 *
 * Flags with 16 or more digits are wrapped in quotes before parsing, and converted afterwards. This cannot corrupt a
 * string, because every quote inside a JSON string is escaped, so an unescaped `"Flags":` is always the field.
 *
 * Error: `ANSWER_INVALID`.
 */
export function parseWithFlags<T>(text: string, path: string): T {
	if (!/"Flags":\s*\d{16}/.test(text)) return parseJson<T>(text, path);

	const quoted = text.replace(/(?<!\\)("Flags":\s*)(\d{16,20})/g, '$1"$2"');
	try {
		return JSON.parse(quoted, (key, value: unknown) =>
			key === "Flags" && typeof value === "string" ? parseInteger(value) : value,
		) as T;
	} catch (error) {
		throw new DiscoError("ANSWER_INVALID", `the response to ${path} is not JSON`, { cause: error });
	}
}

function parseInteger(digits: string): number | bigint {
	const value = BigInt(digits);
	return value <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(value) : value;
}
