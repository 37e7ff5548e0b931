/**
 * Decides, from the catalog alone, whether an instance is protected, for example by a login or an allow list on its
 * route. A proxy that is unaware of routes would not enforce that protection, so it must not serve such an instance.
 */

/** Users expect names under these domains to be private, so they are treated as private. */
export const privateDomains: readonly string[] = ["internal", "localhost"];

/** The options that never reject a request. Any other option counts as a protection, even a misspelled or newer one. */
const harmlessOptionPattern =
	/^(?:balance|compress|cors|eject|failover|header_.+|hold|prefer|probe|protocol|redirect|redirect_from|request_header_.+|reuse_connections|rewrite|secure_headers|sticky|strip|timeout|traefik|weight)$/;

/**
 * Matches a Meta key of a route, such as `route_2_allow`, and captures the option name. It also matches near misses
 * such as `route2_allow`, but neither `router` nor `route53_zone`.
 */
const routeKeyPattern = /^route(?!53)s?(?:[\W_]*\d+)?(?:[\W_]+(.*))?$/;

/**
 * Matches the Meta keys that hold a route's address: `route`, `route_2` and so on. Other tools use keys such as
 * `route_prefix` and `routes`, so most options count only if the instance also has an address key.
 */
const addressKeyPattern = /^route(?:_\d+)?$/;
/** These options request protection even if their route is missing or misspelled. */
const explicitProtectionPattern = /^(?:allow|auth|forward_auth|callers|problem)$/;

const privateHostPattern = new RegExp(`\\.(?:${privateDomains.join("|")})\\.?(?:[:/,\\s]|$)`, "i");

export function isHarmlessOption(name: string): boolean {
	return harmlessOptionPattern.test(
		name
			.toLowerCase()
			.replaceAll("-", "_")
			.replace(/^route_/, ""),
	);
}

/**
 * - `none`: the instance has no route and requests no protection.
 * - `routed`: it has a route whose options do not protect it, although the default option set may still do so.
 * - `protected`: it requests protection, and `cause` says how.
 */
export type RouteProtection =
	| { readonly kind: "none" | "routed" }
	| { readonly kind: "protected"; readonly cause: string };

/** Determines whether an instance's Meta or its fabio tags request protection. */
export function routeProtection(meta: Readonly<Record<string, string>>, tags: readonly string[]): RouteProtection {
	const entries = Object.entries(meta).map(
		([name, value]) => [name.toLowerCase().replaceAll("-", "_"), value] as const,
	);
	const addresses = entries.filter(([key, value]) => addressKeyPattern.test(key) && value !== "");
	const isRouted = addresses.length > 0;

	if (addresses.some(([, value]) => privateHostPattern.test(value)))
		return { kind: "protected", cause: "a private name" };

	for (const [key] of entries) {
		const option = routeKeyPattern.exec(key)?.[1];
		if (option === undefined) continue;

		const protects = isRouted ? !isHarmlessOption(option) : explicitProtectionPattern.test(option);
		if (protects) return { kind: "protected", cause: key.toUpperCase() };
	}

	const hasFabioRestriction = tags.some((tag) => /^\s*urlprefix-.*\s(?:allow|deny|auth)=/.test(tag));
	if (hasFabioRestriction) return { kind: "protected", cause: "a tag for fabio" };

	return { kind: isRouted ? "routed" : "none" };
}

/** Returns whether an option set, given as `OPTION=VALUE` lines, contains a protection. */
export function isProtectiveSet(text: string): boolean {
	const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
	const assignments = lines.filter((line) => line !== "" && !line.startsWith("#"));

	return assignments.some((line) => !isHarmlessOption(line.replace(/\s*=.*/, "")));
}
