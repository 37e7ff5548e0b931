import { isAddressKey, type RouteMeta, withProblem } from "../../protocol/routes/meta-keys.ts";
import { isSetting, type Metadata } from "./metadata.ts";

/** Consul 1.14's limits for the metadata of a service. */
export const pairsMax = 64;
const keyBytesMax = 128;
const valueBytesMax = 512;
const reservedPrefix = "consul-";

interface MetaResult {
	readonly meta: Readonly<Record<string, string>>;
	readonly warnings: readonly string[];
}

/**
 * Returns the service's Meta, which is its metadata minus the keys that control the registration.
 *
 * By default, all settings are removed, and keys that the registry would reject are dropped with a warning. With
 * `compat`, only `name`, `id` and `tags` are removed and nothing is validated, so check settings remain, and a single
 * invalid key makes the whole registration fail.
 */
export function serviceMeta(metadata: Metadata, compat: boolean): MetaResult {
	if (compat) {
		const kept = [...metadata.values].filter(([key]) => key !== "name" && key !== "id" && key !== "tags");
		return { meta: Object.fromEntries(kept), warnings: [] };
	}

	const meta: Record<string, string> = {};
	const warnings: string[] = [];
	for (const [key, value] of metadata.values) {
		if (isSetting(key)) continue;
		const reason =
			Object.keys(meta).length >= pairsMax ? `a service can have only ${pairsMax} keys` : validateMetaPair(key, value);
		if (reason === undefined) meta[key] = value;
		else warnings.push(`SERVICE_${key.toUpperCase()} is not registered as Meta: ${reason}`);
	}
	return { meta, warnings };
}

/**
 * Returns the routes unchanged if all of their keys fit into Meta. Otherwise disables the routes, because the key that
 * does not fit may be the one that protects a route. The result then contains only the routes' addresses and a problem
 * that explains why.
 */
export function fitRoutesIntoMeta(routes: RouteMeta): RouteMeta {
	const problems = [...routes].flatMap(([key, value]) => {
		const reason = validateMetaPair(key, value);
		return reason === undefined ? [] : [`${key.toUpperCase().slice(0, keyBytesMax)} cannot be registered: ${reason}`];
	});
	if (routes.size > pairsMax) problems.push(`the routes of a port can have only ${pairsMax} keys`);

	const [problem] = problems;
	if (problem === undefined) return routes;

	const addresses = [...routes].filter(([key]) => isAddressKey(key) && validateMetaPair(key, "") === undefined);
	// Each route needs two keys, one for its addresses and one for its problem, so at most half of `pairsMax` fit.
	return withProblem(
		new Map(addresses.slice(0, pairsMax / 2).map(([key, list]) => [key, truncateAddressList(list)])),
		problem,
	);
}

/** Truncates a list of addresses to those that fit into one Meta value. */
function truncateAddressList(list: string): string {
	if (Buffer.byteLength(list) <= valueBytesMax) return list;
	// Leave 3 bytes for the replacement character that results from cutting a multi-byte character. Then drop the last
	// address, which may be incomplete.
	const start = Buffer.from(list)
		.subarray(0, valueBytesMax - 3)
		.toString();
	return start.replace(/[\s,][^\s,]*$/, "");
}

/** Returns why the registry would reject this Meta key or value, if it would. */
function validateMetaPair(key: string, value: string): string | undefined {
	if (!/^[a-zA-Z0-9_-]+$/.test(key)) return "its key may contain only letters, digits, - and _";
	if (key.length > keyBytesMax) return `its key is longer than ${keyBytesMax} characters`;
	if (key.startsWith(reservedPrefix)) return `keys that begin with ${reservedPrefix} are reserved`;
	if (Buffer.byteLength(value) > valueBytesMax) return `its value is longer than ${valueBytesMax} bytes`;
	return undefined;
}
