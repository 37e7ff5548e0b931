/** Decides from the catalog alone whether an instance may be served by a proxy that knows nothing of its routes. */

/** Names below these domains sound private, so they are. */
export const privateDomains: readonly string[] = ["internal", "localhost"];

/** The options that refuse no request. Every other one counts as a protection, also a misspelled or newer one. */
const harmlessOption =
	/^(?:balance|compress|cors|eject|failover|header_.+|hold|prefer|protocol|redirect|redirect_from|request_header_.+|reuse_connections|rewrite|secure_headers|sticky|strip|timeout|traefik|weight)$/;

/** Also matches near misses such as `route2_allow`, but neither `router` nor `route53_zone`. */
const routeKey = /^route(?!53)s?(?:[\W_]*\d+)?(?:[\W_]+(.*))?$/;

/** A key such as `routes_file` has nothing to do with routes, unless it begins like a protection. */
const strictRouteKey = /^route(?:_\d+)?(?:_|$)|allow|auth|callers/;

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
	let isRouted = false;

	for (const [name, value] of Object.entries(meta)) {
		const key = name.toLowerCase().replaceAll("-", "_");
		const match = routeKey.exec(key);
		if (match === null || !strictRouteKey.test(key)) continue;

		const option = match[1];
		if (option === undefined && privateHost.test(value)) return { kind: "protected", cause: "a private name" };
		if (option !== undefined && !isHarmlessOption(option)) return { kind: "protected", cause: key.toUpperCase() };
		isRouted ||= option === undefined && value !== "";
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
