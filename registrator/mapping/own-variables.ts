import { routeProtection } from "../../protocol/routes/protection.ts";
import { isSetting, type Metadata } from "./metadata.ts";

type Pair = readonly [key: string, value: string];

/** The variables that become Meta with any value, although their names have no port. */
const publicKeys: ReadonlySet<string> = new Set(["version", "weight", "region"]);

/**
 * Removes the variables that may be an application's own, because anyone who can read the catalog can see Meta. A label
 * or a name with a port is meant for the catalog. `hasRoute` is whether the service has a route.
 */
export function withoutOwnVariables(
	pairs: readonly Pair[],
	{ labelKeys, portSpecificKeys }: Metadata,
	{ prefix, hasRoute }: { readonly prefix: string; readonly hasRoute: boolean },
): { readonly kept: readonly Pair[]; readonly warnings: readonly string[] } {
	const isMeant = ([key, value]: Pair) =>
		isSetting(key) ||
		publicKeys.has(key) ||
		labelKeys.has(key) ||
		portSpecificKeys.has(key) ||
		/^(?:true|false)$/i.test(value) ||
		// Proxies leave out a service that asks for protection, even with a misspelled key or without a route.
		routeProtection({ route: hasRoute ? "any" : "", [key]: value }, []).kind === "protected";

	const names = pairs.flatMap((pair) => (isMeant(pair) ? [] : `${prefix}${pair[0].toUpperCase()}`));
	const warnings = names.map(
		(name) =>
			`${name} is not registered as Meta, because it may be the application's own variable; to publish it, set the label ${name}`,
	);
	return { kept: pairs.filter(isMeant), warnings };
}
