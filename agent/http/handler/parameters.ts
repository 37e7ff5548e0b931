import { DiscoError } from "../../../lib/errors.ts";
import type { StringMap } from "../../endpoints/index.ts";
import { badRequest } from "./failures.ts";
import type { ApiRequest } from "./route.ts";

/**
 * Reads all `node-meta=key:value` parameters, which select the nodes that have every given pair. A parameter without a
 * colon has an empty value.
 */
export function parseNodeMetaParams(request: ApiRequest): { readonly nodeMeta?: StringMap } {
	const pairs = request.query.all("node-meta");
	if (pairs.length === 0) return {};

	const nodeMeta = Object.fromEntries(
		pairs.map((pair) => {
			const colon = pair.indexOf(":");
			return colon < 0 ? [pair, ""] : [pair.slice(0, colon), pair.slice(colon + 1)];
		}),
	);
	return { nodeMeta };
}

/** Parses a boolean like Go's `strconv.ParseBool`. Returns undefined for any other text. */
export function parseBoolean(text: string): boolean | undefined {
	if (/^(?:1|t|T|TRUE|true|True)$/.test(text)) return true;
	if (/^(?:0|f|F|FALSE|false|False)$/.test(text)) return false;
	return undefined;
}

/** Reads `enable`, which the maintenance endpoints require. */
export function parseEnableParam(request: ApiRequest): boolean {
	const text = request.query.first("enable");
	if (text === undefined || text === "")
		throw badRequest("Missing value for enable; use ?enable=true or ?enable=false");

	const enable = parseBoolean(text);
	if (enable === undefined)
		throw badRequest(`Invalid value for enable: ${JSON.stringify(text)}; expected true or false`);
	return enable;
}

/** Reads the boolean parameter `passing`. It is false if it is absent, and true if it is present without a value. */
export function parsePassingParam({ query }: ApiRequest): boolean {
	const text = query.first("passing");
	if (text === undefined) return false;
	if (text === "") return true;

	const passing = parseBoolean(text);
	if (passing === undefined) throw badRequest("Invalid value for ?passing");
	return passing;
}

/**
 * Parses a parameter in the range 0 to 2^64-1. Fails with `NUMBER_INVALID`, which results in status 500, as in Consul.
 */
export function parseUint64(text: string, parameter: string): bigint {
	if (!/^\d+$/.test(text) || BigInt(text) > 0xffff_ffff_ffff_ffffn) {
		throw new DiscoError(
			"NUMBER_INVALID",
			`strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax (${parameter} must be a whole number from 0 to 2^64-1)`,
		);
	}
	return BigInt(text);
}
