import { type Client, kvBytes } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { KvPair } from "../../protocol/api/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { ownedAddress, placeName } from "../routes/ownership.ts";
import type { Owner, Primary } from "../routes/types.ts";

/**
 * Returns the KV key of the record that says which service owns a place (an address without its scheme). Slashes become
 * commas, which a place never contains. Otherwise, the key of a host would also be the KV directory of its paths.
 */
export function ownerKey(place: string): string {
	return routeKeys.owners + place.replaceAll("/", ",");
}

export function placeOfKey(key: string): string {
	return key.slice(routeKeys.owners.length).replaceAll(",", "/");
}

/**
 * Parses an owner record. Returns undefined if it is malformed or does not match its key, in which case it is
 * overwritten when a service next claims the address.
 */
export function parseOwner(pair: KvPair): Owner | undefined {
	try {
		const fields = (JSON.parse(kvBytes(pair).toString()) ?? {}) as Record<string, unknown>;
		const { Service, Address, Project } = fields;
		if (typeof Service !== "string" || typeof Address !== "string") return undefined;

		const hasProject = typeof Project === "string" && /^[\w.-]+$/.test(Project);
		const primary = parsePrimary(fields["Primary"]);
		const pin = primary && { Primary: primary, ...parseSuccession(fields) };
		const owner = { Service, Address, ...(hasProject && { Project }), ...parseRivals(fields), ...pin };
		return placeName(ownedAddress(owner)) === placeOfKey(pair.Key) ? owner : undefined;
	} catch (error) {
		if (error instanceof SyntaxError || error instanceof DiscoError) return undefined;
		throw error;
	}
}

function parsePrimary(value: unknown): Primary | undefined {
	const { Node, Name, IsContainer } = (value ?? {}) as Record<string, unknown>;
	if (typeof Node !== "string" || typeof Name !== "string") return undefined;
	return { Node, Name, IsContainer: IsContainer === true };
}

function parseRivals(fields: Record<string, unknown>): Pick<Owner, "Rivals" | "OtherProjects" | "HasExpired"> {
	const { Rivals, OtherProjects, HasExpired } = fields;
	const names = (list: readonly unknown[]) => list.filter((name) => typeof name === "string");
	return {
		...(Array.isArray(Rivals) && { Rivals: names(Rivals), ...(HasExpired === true && { HasExpired }) }),
		...(Array.isArray(OtherProjects) && { OtherProjects: names(OtherProjects) }),
	};
}

function parseSuccession(fields: Record<string, unknown>): Pick<Owner, "Standbys" | "IsPrimaryRemoved"> {
	const { Standbys, IsPrimaryRemoved } = fields;
	return {
		...(Array.isArray(Standbys) && { Standbys: Standbys.filter((name) => typeof name === "string") }),
		...(IsPrimaryRemoved === true && { IsPrimaryRemoved }),
	};
}

/** Returns all owner records, each with its key and its index for a check-and-set. */
export async function readOwners({ kv }: Client, options: { readonly signal?: AbortSignal } = {}) {
	const { value: pairs } = await kv.list(routeKeys.owners, options);
	return pairs.flatMap((pair) => {
		const owner = parseOwner(pair);
		return owner === undefined ? [] : { owner, key: pair.Key, cas: pair.ModifyIndex };
	});
}
