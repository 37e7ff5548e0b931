import type { CheckContent, KvRecord, ServiceContent } from "./records.ts";

/**
 * Estimates how much memory records need, on and off the heap. The estimates depend only on the content, so that all
 * servers arrive at the same numbers. The constants were measured with Node 20 on x64.
 */

const wideCharacter = /[\u0100-\uffff]/;

/** Returns the size of a string. V8 uses two bytes per character if any character is outside Latin-1. */
export function textBytes(text: string): number {
	return wideCharacter.test(text) ? 2 * text.length : text.length;
}

/**
 * Returns the size of a key with its value. Values larger than 256 bytes have more overhead, because they need their
 * own buffer, whereas smaller ones share one (`agent/fsm/small-values.ts`).
 */
export function keyBytes({ key, value }: Pick<KvRecord, "key" | "value">): number {
	const overheadBytes = value.length > 256 ? 500 : 280;
	return overheadBytes + textBytes(key) + value.length;
}

/** Returns the size of a record that consists of JSON values, including its entries in the table's indexes. */
export function recordBytes(record: unknown): number {
	return 300 + valueBytes(record);
}

/** Returns the size of a service, including the copies of its names in the keys of several indexes. */
export function serviceBytes(service: ServiceContent & { readonly node: string }): number {
	return recordBytes(service) + 3 * namesBytes(service.node, service.id, service.service, service.address);
}

/** Like `serviceBytes`, for a check. */
export function checkBytes(check: CheckContent & { readonly node: string }): number {
	return recordBytes(check) + 3 * namesBytes(check.node, check.checkId, check.serviceId);
}

/** Returns the size of the string that results from concatenating these names. */
function namesBytes(...names: readonly string[]): number {
	let length = 0;
	for (const name of names) length += name.length;
	return names.some((name) => wideCharacter.test(name)) ? 2 * length : length;
}

/** Returns the size of a JSON value: 24 bytes of overhead per string, 40 per object or array, and 8 per member. */
function valueBytes(value: unknown): number {
	if (typeof value === "string") return value === "" ? 0 : 24 + textBytes(value);
	if (typeof value !== "object" || value === null) return 0;

	let sum = 40;
	if (Array.isArray(value)) for (const item of value) sum += 8 + valueBytes(item);
	else for (const name in value) sum += 8 + name.length + valueBytes((value as Record<string, unknown>)[name]);
	return sum;
}
