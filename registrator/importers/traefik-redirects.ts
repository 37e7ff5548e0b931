/**
 * Translates the common uses of Traefik's `redirectRegex` middleware into route options, because balancers do not run
 * regular expressions from labels. The patterns in this file match the text of the user's regular expression.
 */
import type { MiddlewareLabel } from "./rows.ts";
import type { Options, Settings } from "./translation.ts";

/**
 * Returns a middleware's regular expression and replacement in a normal form: without anchors or escaped punctuation,
 * and with `$1` for `${1}`.
 */
function readRegexAndTarget(settings: Settings, kind: string) {
	return {
		regex: (settings.get(`${kind}.regex`) ?? "").replaceAll(/\\([./:-])/g, "$1").replaceAll(/^\^|\$$/g, ""),
		target: (settings.get(`${kind}.replacement`) ?? "").replaceAll(/\$\{(\d)\}/g, "$$$1"),
	};
}

/**
 * Returns whether a middleware applies only to the well-known CalDAV and CardDAV addresses, at which clients look for
 * calendars and contacts.
 */
export function isDavDiscovery(settings: Settings, kind: string): boolean {
	const pattern = /^[^|]*\/\.well-known\/(?:\((?:\?:)?(?:card\|cal|cal\|card)\)|ca\((?:l\|rd|rd\|l)\)|cal|card)dav$/;
	return /^(?:redirect|replacepath)regex$/.test(kind) && pattern.test(readRegexAndTarget(settings, kind).regex);
}

/** If a middleware redirects both well-known addresses to a path on the same host, returns that path. */
export function davTarget(settings: Settings): string | undefined {
	const { regex, target } = readRegexAndTarget(settings, "redirectregex");
	if (!/^https:\/\/\(\.[*+]\)\/\.well-known\/.*\|/.test(regex)) return undefined;
	return /^https:\/\/\$1(\/\w[\w./-]*)$/.exec(target)?.[1];
}

/**
 * Returns the route that redirects a host's well-known CalDAV and CardDAV addresses. It has the same protections as the
 * host's route.
 */
export function davRoute(host: string, { dav_target: redirect, ...options }: Options) {
	if (redirect === undefined) return undefined;
	const protections = Object.entries(options).filter(([key]) => /^(?:allow|auth|forward_auth.*|use|order)$/.test(key));
	return {
		addresses: ["caldav", "carddav"].map((name) => `${host}/.well-known/${name}`),
		options: { ...Object.fromEntries(protections), redirect },
	};
}

/** Matches the expression `http://(.*)`. */
const anyHttpUrlPattern = /^http:\/\/\(\.[*+]\)$/;
/** Matches the expressions `.*` and `(.*)`. */
const anyUrlPattern = /^(?:\.\*|\(\.\*\))$/;
/** Matches an expression such as `https?://www.(.*)`. Captures the scheme, the start of the host, and any slash. */
const hostPrefixPattern = /^(https\??):\/\/([\w.-]+)(\/?)(?:\(\.[*+]\)|\.\*)$/;
/** Matches a replacement that is a complete URL, without references such as `$1`. */
const fixedTargetPattern = /^https?:\/\/[^$\s/]+\/[^$\s]*$/;

function isWildcardOrPattern(host: string): boolean {
	return /^[*~]/.test(host);
}

/**
 * Translates a redirect from HTTP to HTTPS, of all requests to one URL, or of one host to another. Returns undefined
 * for any other redirect.
 */
export function translateRedirectRegex({ settings, hosts, isSecure }: MiddlewareLabel): Options | undefined {
	const { regex, target } = readRegexAndTarget(settings, "redirectregex");
	if (anyHttpUrlPattern.test(regex) && target === "https://$1") return { https_only: "true" };

	const isFixedTarget = fixedTargetPattern.test(target);
	if (anyUrlPattern.test(regex)) return isFixedTarget ? { redirect: target } : undefined;

	// The only other supported form is a scheme, the start of a host and a wildcard, as in `https?://www.(.*)`.
	const [, scheme, hostPrefix, slash] = hostPrefixPattern.exec(regex) ?? [];
	if (hostPrefix === undefined || hosts === undefined || (scheme === "https" && !isSecure)) return undefined;

	// The expression must match exactly one of the router's hosts. Wildcards and host patterns might match too, so they
	// prevent the translation.
	const [host, secondHost] = new Set(
		hosts.filter((each) => isWildcardOrPattern(each) || `${each}/`.startsWith(hostPrefix + slash)),
	);
	if (host === undefined) return {};
	if (secondHost !== undefined || isWildcardOrPattern(host)) return undefined;

	// Apply the replacement to a sample URL, in which `#` stands for the path. If the result is an origin followed by the
	// unchanged path, redirect to that origin, because ROUTE_REDIRECT keeps the path if its URL has none.
	const captured = `${host}/#`.slice((hostPrefix + slash).length);
	const [, origin] = /^(https?:\/\/[\w.:-]+)\/#$/.exec(target.replace("$1", captured)) ?? [];
	const redirect = isFixedTarget ? target : origin;
	return redirect === undefined ? undefined : { redirect, redirected_host: host };
}

/**
 * Returns a router's options for one of its hosts. It removes the internal keys `redirected_host` and `dav_target`, and
 * keeps `redirect` only if it applies to this host.
 */
export function optionsAtHost(
	{ redirect, redirected_host: redirectedHost, dav_target: _, ...otherOptions }: Options,
	host: string,
): Options {
	return redirect !== undefined && (redirectedHost ?? host) === host ? { ...otherOptions, redirect } : otherOptions;
}
