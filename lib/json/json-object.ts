export type JsonObject = Readonly<Record<string, unknown>>;

/** Parses a JSON object. Returns an empty object if the text is anything else. */
export function parseObject(text: string): JsonObject {
	try {
		return asObject(JSON.parse(text));
	} catch {
		return {};
	}
}

export function asObject(value: unknown): JsonObject {
	return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as JsonObject) : {};
}

export function asList(value: unknown): readonly unknown[] {
	return Array.isArray(value) ? value : [];
}

export function asString(value: unknown): string | undefined {
	return typeof value === "string" ? value : undefined;
}

/** Returns a count or a timestamp. Returns undefined for anything that is not a number that a `Date` can represent. */
export function asNumber(value: unknown): number | undefined {
	return typeof value === "number" && Math.abs(value) < 1e15 ? value : undefined;
}
