/**
 * Freezes plain data recursively and returns it. Byte arrays are skipped, because JavaScript cannot freeze them; this
 * is safe because no code writes to them.
 */
export function deepFreeze<Value>(value: Value): Value {
	if (typeof value !== "object" || value === null || ArrayBuffer.isView(value) || Object.isFrozen(value)) return value;
	if (Array.isArray(value)) for (const item of value) deepFreeze(item);
	else for (const field in value) deepFreeze(value[field]);
	return Object.freeze(value);
}

/**
 * Returns whether two plain values have the same content, regardless of field order. An absent field equals an
 * undefined one. Top-level fields in `ignored` are not compared.
 */
export function sameContent(a: unknown, b: unknown, ignored?: ReadonlySet<string>): boolean {
	if (Object.is(a, b)) return true;
	if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;

	if (Array.isArray(a) || Array.isArray(b))
		return (
			Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, at) => sameContent(item, b[at]))
		);

	const left = a as Record<string, unknown>;
	const right = b as Record<string, unknown>;
	for (const field in left) {
		if (!sameContent(left[field], right[field]) && ignored?.has(field) !== true) return false;
	}

	for (const field in right) {
		const isOnlyInRight = right[field] !== undefined && !Object.hasOwn(left, field);
		if (isOnlyInRight && ignored?.has(field) !== true) return false;
	}
	return true;
}
