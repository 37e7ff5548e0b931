/**
 * Translates the common uses of `redirectRegex` into options, because balancers do not run regular expressions from
 * labels.
 */
import type { MiddlewareLabel } from "./rows.ts";
import type { Options, Settings } from "./translation.ts";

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

export function translateRedirectRegex({ settings, hosts, isSecure }: MiddlewareLabel): Options | undefined {
	const { regex, target } = readRegexAndTarget(settings, "redirectregex");
	if (/^http:\/\/\(\.[*+]\)$/.test(regex) && target === "https://$1") return { https_only: "true" };

	const isFixed = /^https?:\/\/[^$\s/]+\/[^$\s]*$/.test(target);
	if (/^(?:\.\*|\(\.\*\))$/.test(regex)) return isFixed ? { redirect: target } : undefined;

	const [, scheme, start, slash] = /^(https\??):\/\/([\w.-]+)(\/?)(?:\(\.[*+]\)|\.\*)$/.exec(regex) ?? [];
	if (start === undefined || hosts === undefined || (scheme === "https" && !isSecure)) return undefined;

	const [host, secondHost] = new Set(
		hosts.filter((each) => /^[*~]/.test(each) || `${each}/`.startsWith(start + slash)),
	);
	if (host === undefined) return {};
	if (secondHost !== undefined || /^[*~]/.test(host)) return undefined;

	// ROUTE_REDIRECT keeps the path if its URL has none.
	const [, origin] =
		/^(https?:\/\/[\w.:-]+)\/#$/.exec(target.replace("$1", `${host}/#`.slice((start + slash).length))) ?? [];
	const redirect = isFixed ? target : origin;
	return redirect === undefined ? undefined : { redirect, redirected_host: host };
}

/** Returns a router's options for one of its hosts. */
export function optionsAtHost(
	{ redirect, redirected_host: redirectedHost, dav_target: _, ...rest }: Options,
	host: string,
): Options {
	return redirect !== undefined && (redirectedHost ?? host) === host ? { ...rest, redirect } : rest;
}
