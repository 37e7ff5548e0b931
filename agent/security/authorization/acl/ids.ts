import { aclInvalid } from "./errors.ts";

export type AclKind = "policy" | "role" | "token" | "binding rule";

const uuidPattern = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

/** Built-in policies and tokens have IDs with this prefix. */
const reservedPrefix = "00000000-0000-0000-0000-0000000000";

export function isUuid(id: string): boolean {
	return uuidPattern.test(id);
}

export function isReservedId(id: string): boolean {
	return id.startsWith(reservedPrefix);
}

export function reservedIdMessage(): string {
	return `UUIDs with the prefix "${reservedPrefix}" are reserved`;
}

/** Fails with Consul's message if the ID is not a valid key for this kind of record. */
export function requireValidAclId(id: string, kind: AclKind): void {
	const problem = findIdProblem(id, kind === "policy" || kind === "role");
	if (problem !== undefined) throw aclInvalid(`failed acl ${kind} lookup: index error: ${problem}`);
}

/**
 * Returns why the ID is not a valid key, or undefined if it is valid. Consul words these errors differently for
 * policies and roles (`isNewerTable`) than for other records, and we match its texts.
 */
function findIdProblem(id: string, isNewerTable: boolean): string | undefined {
	const bytes = new TextEncoder().encode(id);
	if (bytes.length !== 36) return "UUID must be 36 characters";

	const hyphens = id.split("-").length - 1;
	if (hyphens > 4) return `${isNewerTable ? "Input" : "UUID"} should have maximum 4 "-"; got ${hyphens}`;
	if (hyphens % 2 === 1) return `${isNewerTable ? "Input" : "UUID"} (without hyphens) must be even length`;

	const invalidByte = bytes.find((byte) => !/[\da-f-]/i.test(String.fromCharCode(byte)));
	if (invalidByte === undefined) return undefined;

	const code = invalidByte.toString(16).toUpperCase().padStart(4, "0");
	const character = `U+${code} '${String.fromCharCode(invalidByte)}'`;
	return `${isNewerTable ? "Invalid" : "invalid"} UUID: encoding/hex: invalid byte: ${character}`;
}
