/** Decides from the catalog alone whether an instance may be served by a proxy that knows nothing of its routes. */

/** Names below these domains sound private, so they are. */
export const privateDomains: readonly string[] = ["internal", "localhost"];

/** The options that refuse no request. Every other one counts as a protection, also a misspelled or newer one. */
const harmlessOption =
	/^(?:balance|compress|cors|eject|failover|header_.+|hold|prefer|probe|protocol|redirect|redirect_from|request_header_.+|reuse_connections|rewrite|secure_headers|sticky|strip|timeout|traefik|weight)$/;

/** Also matches near misses such as `route2_allow`, but neither `router` nor `route53_zone`. */
const routeKey = /^route(?!53)s?(?:[\W_]*\d+)?(?:[\W_]+(.*))?$/;

/** Other tools have keys such as `route_prefix` and `routes`, so these count only next to a route of ours. */
const addressKey = /^route(?:_\d+)?$/;
/** These options ask for protection even if their route is missing or misspelled. */
const evidentProtection = /^(?:allow|auth|forward_auth|callers|problem)$/;

const privateHost = new RegExp(`\\.(?:${privateDomains.join("|")})\\.?(?:[:/,\\s]|$)`, "i");

export function isHarmlessOption(name: string): boolean {
	return harmlessOption.test(
		name
			.toLowerCase()
			.replaceAll("-", "_")
			.replace(/^route_/, ""),
	);
}

/** `routed` means that the instance has a route, which only the default set of options may still protect. */
export type RouteProtection =
	| { readonly kind: "none" | "routed" }
	| { readonly kind: "protected"; readonly cause: string };

/** Returns whether an instance's Meta or its tags for fabio ask for protection. */
export function routeProtection(meta: Readonly<Record<string, string>>, tags: readonly string[]): RouteProtection {
	const entries = Object.entries(meta).map(
		([name, value]) => [name.toLowerCase().replaceAll("-", "_"), value] as const,
	);
	const addresses = entries.filter(([key, value]) => addressKey.test(key) && value !== "");
	const isRouted = addresses.length > 0;

	if (addresses.some(([, value]) => privateHost.test(value))) return { kind: "protected", cause: "a private name" };

	for (const [key] of entries) {
		const option = routeKey.exec(key)?.[1];
		if (option === undefined) continue;

		const protects = isRouted ? !isHarmlessOption(option) : evidentProtection.test(option);
		if (protects) return { kind: "protected", cause: key.toUpperCase() };
	}

	const isRestricted = tags.some((tag) => /^\s*urlprefix-.*\s(?:allow|deny|auth)=/.test(tag));
	if (isRestricted) return { kind: "protected", cause: "a tag for fabio" };

	return { kind: isRouted ? "routed" : "none" };
}

/** Returns whether the text of a set of options, with lines `OPTION=VALUE`, has a protection. */
export function isProtectiveSet(text: string): boolean {
	const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
	const assignments = lines.filter((line) => line !== "" && !line.startsWith("#"));

	return assignments.some((line) => !isHarmlessOption(line.replace(/\s*=.*/, "")));
}
