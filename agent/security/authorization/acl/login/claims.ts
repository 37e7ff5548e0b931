import { aclInvalid } from "../errors.ts";
import type { JwtClaims } from "./jwt.ts";
import type { JwtConfig } from "./jwt-config.ts";

/** The login claims that an auth method exposes, keyed by their mapped names. */
export interface Claims {
	readonly values: ReadonlyMap<string, string>;
	readonly lists: ReadonlyMap<string, readonly string[]>;
}

/**
 * Compiles the selector of a binding rule, a filter expression over `value.NAME` and `list.NAME`. Fails with
 * `FILTER_INVALID`.
 */
export type SelectorFilter = (selector: string) => (claims: Claims) => boolean;

/**
 * Extracts the claims listed in an auth method's mappings. Fails with `ACL_INVALID` if a claim has an unsupported type.
 */
export function extractMappedClaims(
	claims: JwtClaims,
	{ claimMappings, listClaimMappings }: Pick<JwtConfig, "claimMappings" | "listClaimMappings">,
): Claims {
	const values = new Map<string, string>();
	for (const [claim, name] of claimMappings) {
		const value = claimAt(claims, claim);
		if (value === undefined || value === null) continue;
		const text = scalarToString(value);
		if (text === undefined) throw aclInvalid(`error converting claim '${claim}' to string from unknown type`);
		values.set(name, text);
	}

	const lists = new Map<string, readonly string[]>();
	for (const [claim, name] of listClaimMappings) {
		const value = claimAt(claims, claim);
		if (value !== undefined && value !== null) lists.set(name, toStringList(claim, value));
	}

	return { values, lists };
}

function toStringList(claim: string, value: unknown): readonly string[] {
	const quoted = JSON.stringify(claim);
	if (!Array.isArray(value) && scalarToString(value) === undefined) {
		throw aclInvalid(`${quoted} list claim could not be converted to string list`);
	}

	const elements: readonly unknown[] = Array.isArray(value) ? value : [value];
	return elements
		.map((each) => {
			const text = scalarToString(each);
			if (text === undefined) throw aclInvalid(`value in ${quoted} list claim could not be parsed as string`);
			return text;
		})
		.filter((each) => each !== "");
}

/** Returns a claim by its name or, if that begins with `/`, by a JSON pointer (RFC 6901). */
function claimAt(claims: JwtClaims, claim: string): unknown {
	const keys = claim.startsWith("/") ? claim.slice(1).split("/").map(unescapePointerKey) : [claim];
	let found: unknown = claims;
	for (const key of keys) {
		if (typeof found !== "object" || found === null || !Object.hasOwn(found, key)) return undefined;
		found = (found as Readonly<Record<string, unknown>>)[key];
	}
	return found;
}

function unescapePointerKey(key: string): string {
	return key.replaceAll("~1", "/").replaceAll("~0", "~");
}

/** Converts a scalar to a string. Numbers are truncated to integers, as in Consul. */
function scalarToString(value: unknown): string | undefined {
	if (typeof value === "string") return value;
	if (typeof value === "number") return BigInt(Math.trunc(value)).toString();
	return typeof value === "boolean" ? String(value) : undefined;
}
