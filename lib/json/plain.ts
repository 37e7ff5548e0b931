import { isObject } from "./decode.ts";
import { compareUtf8 } from "./encode.ts";
import type { Json } from "./parse.ts";

/**
 * Converts a parsed value into plain data without Maps and bigints, so that `JSON.stringify` can serialize it for the
 * replicated log. Names are sorted, because Go sorts them when it prints a map.
 */
export function toPlainData(value: Json): unknown {
	if (typeof value === "bigint") return Number(value);
	if (isObject(value)) {
		const members = [...value].sort(([a], [b]) => compareUtf8(a, b));
		return Object.fromEntries(members.map(([name, member]) => [name, toPlainData(member)]));
	}
	return Array.isArray(value) ? value.map(toPlainData) : value;
}

/** Converts plain data into a value for decoders. Fields that are undefined are left out. */
export function fromPlainData(value: unknown): Json {
	if (Array.isArray(value)) return value.map(fromPlainData);
	if (typeof value !== "object" || value === null) return value as Json;
	const definedMembers = Object.entries(value).filter(([, member]) => member !== undefined);
	return new Map(definedMembers.map(([name, member]) => [name, fromPlainData(member)]));
}
