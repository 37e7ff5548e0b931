import type { CheckContent, KvRecord, ServiceContent } from "./records.ts";

/**
 * Estimates how much memory records need, in the heap and outside of it. The estimates depend only on the content, so that all servers count
 * the same. The constants were measured with Node 20 on x64.
 */

const wideCharacter = /[\u0100-\uffff]/;

/** Returns the size of a text. V8 needs two bytes for each character if one of them is not in Latin-1. */
export function textBytes(text: string): number {
	return wideCharacter.test(text) ? 2 * text.length : text.length;
}

/** Returns the size of a key with its value. Values above 256 bytes have a buffer of their own (`agent/fsm/small-values.ts`). */
export function keyBytes({ key, value }: Pick<KvRecord, "key" | "value">): number {
	return (value.length > 256 ? 500 : 280) + textBytes(key) + value.length;
}

/** Returns the size of a record that consists of JSON values, with its entries in the indexes of its table. */
export function recordBytes(record: unknown): number {
	return 300 + valueBytes(record);
}

/** Returns the size of a service. The keys of several indexes have copies of its names. */
export function serviceBytes(service: ServiceContent & { readonly node: string }): number {
	return recordBytes(service) + 3 * namesBytes(service.node, service.id, service.service, service.address);
}

/** Like `serviceBytes`, for a check. */
export function checkBytes(check: CheckContent & { readonly node: string }): number {
	return recordBytes(check) + 3 * namesBytes(check.node, check.checkId, check.serviceId);
}

/** Returns the size of one text that consists of these names. */
function namesBytes(...names: readonly string[]): number {
	let length = 0;
	for (const name of names) length += name.length;
	return names.some((name) => wideCharacter.test(name)) ? 2 * length : length;
}

function valueBytes(value: unknown): number {
	if (typeof value === "string") return value === "" ? 0 : 24 + textBytes(value);
	if (typeof value !== "object" || value === null) return 0;
	let sum = 40;
	if (Array.isArray(value)) for (const item of value) sum += 8 + valueBytes(item);
	else for (const name in value) sum += 8 + name.length + valueBytes((value as Record<string, unknown>)[name]);
	return sum;
}
