export type JsonObject = Readonly<Record<string, unknown>>;

/** Parses a JSON object. Returns an empty object if the text is anything else. */
export function parseObject(text: string): JsonObject {
	try {
		return asObject(JSON.parse(text));
	} catch {
		return {};
	}
}

/** Returns the value if it is an object (not an array), and otherwise an empty object. */
export function asObject(value: unknown): JsonObject {
	return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as JsonObject) : {};
}

/** Returns the value if it is an array, and otherwise an empty array. */
export function asList(value: unknown): readonly unknown[] {
	return Array.isArray(value) ? value : [];
}

export function asString(value: unknown): string | undefined {
	return typeof value === "string" ? value : undefined;
}

/**
 * Returns the value if it is a number in a plausible range for a count or a timestamp, and otherwise undefined. The
 * limit ensures that a `Date` can represent it.
 */
export function asNumber(value: unknown): number | undefined {
	return typeof value === "number" && Math.abs(value) < 1e15 ? value : undefined;
}
