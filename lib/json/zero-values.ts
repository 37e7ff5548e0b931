/** Returns whether a JSON value is one of Go's zero values. The API leaves such fields out. */
export function isZero(value: unknown): boolean {
	if (value === undefined || value === null || value === "" || value === false || value === 0) return true;
	if (Array.isArray(value) || value instanceof Uint8Array) return value.length === 0;
	return typeof value === "object" && Object.keys(value).length === 0;
}

/**
 * Controls what happens to the elements of lists: `changed` removes their zero fields too, and `unchanged` leaves them
 * as they are.
 */
type ListHandling = "changed" | "unchanged";

/** Removes zero-valued fields at every level. The content of a `Config` field is user-defined and stays unchanged. */
export function withoutZeros(
	fields: Readonly<Record<string, unknown>>,
	lists: ListHandling = "changed",
): Readonly<Record<string, unknown>> {
	const result: Record<string, unknown> = {};
	for (const [name, original] of Object.entries(fields)) {
		const value = name === "Config" ? original : withoutNestedZeros(original, lists);
		if (!isZero(value)) result[name] = value;
	}
	return result;
}

function withoutNestedZeros(value: unknown, lists: ListHandling): unknown {
	if (Array.isArray(value)) return lists === "unchanged" ? value : value.map((item) => withoutNestedZeros(item, lists));
	return typeof value === "object" && value !== null ? withoutZeros(value as Record<string, unknown>, lists) : value;
}
