/** Reads the fields of JSON records in the KV store, which other programs may have written. */

/** Returns the fields of a parsed JSON object, or an empty object if the value is null or a primitive. */
export function toFields(value: unknown): Readonly<Record<string, unknown>> {
	return typeof value === "object" ? { ...value } : {};
}

export function toStrings(value: unknown): readonly string[] {
	return Array.isArray(value) ? value.filter((each) => typeof each === "string") : [];
}
