export type JsonObject = Readonly<Record<string, unknown>>;

/** Returns the object in a JSON text; an empty one if the text has none. */
export function parseObject(text: string): JsonObject {
	try {
		return objectOf(JSON.parse(text));
	} catch {
		return {};
	}
}

export function objectOf(value: unknown): JsonObject {
	return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as JsonObject) : {};
}

export function listOf(value: unknown): readonly unknown[] {
	return Array.isArray(value) ? value : [];
}

export function textOf(value: unknown): string | undefined {
	return typeof value === "string" ? value : undefined;
}

/** Returns a count or a time; undefined for anything that a `Date` cannot represent. */
export function numberOf(value: unknown): number | undefined {
	return typeof value === "number" && Math.abs(value) < 1e15 ? value : undefined;
}
