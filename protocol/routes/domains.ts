/**
 * The rules for domains that are given to a service at run time, which the agent and the balancers share. Each domain
 * is the key `disco/routes/domains/SERVICE/DOMAIN`, so that an ACL rule can cover the domains of one service.
 */

import { DiscoError } from "../../lib/errors.ts";
import { asString, parseObject } from "../../lib/json/json-object.ts";
import { quoteShort } from "../../lib/text/index.ts";
import { parseRouteHost, wildcardForHost } from "./address.ts";
import { routeKeys } from "./keys.ts";
import { privateDomains } from "./protection.ts";

/** The most domains of all services together. */
export const domainsMax = 10_000;

/** The content of a domain's key. */
export interface DomainRecord {
	readonly host: string;
	readonly service: string;
	readonly createIndex: number;
	/** When the domain was last added, or 0 if the key does not say. */
	readonly addedAtMs: number;
}

/** What can keep a service from getting a domain. */
export interface HostUsers {
	/** The services that have routes on each host or wildcard. */
	readonly routed: ReadonlyMap<string, ReadonlySet<string>>;
	/** The services for which a host or wildcard is reserved. */
	readonly reserved: ReadonlyMap<string, readonly string[]>;
	/** The service that each domain was given to first. */
	readonly given: ReadonlyMap<string, string>;
}

export function domainKey(service: string, host: string): string {
	return `${routeKeys.domains}${service}/${host}`;
}

export function formatDomainValue(addedAtMs: number): string {
	return JSON.stringify({ AddedAt: new Date(addedAtMs).toISOString() });
}

/** Returns whether clients from anywhere can use a host, unless the route's options forbid it. */
export function isPublicHost(host: string): boolean {
	return !privateDomains.includes(host.slice(host.lastIndexOf(".") + 1));
}

/** Returns a domain in lowercase ASCII. Error: `ROUTE_INVALID`. */
export function parseDomain(text: string): string {
	const invalid = (reason: string) =>
		new DiscoError("ROUTE_INVALID", `${quoteShort(text)} cannot be given to a service: ${reason}`);
	if (/[/:*]/.test(text)) throw invalid("expected a domain without a scheme, port, path or wildcard");

	const host = parseRouteHost(text);
	if (!/^[^_]+\.[a-z][^._]*$/.test(host)) throw invalid("expected a domain such as shop.example.com");
	if (!isPublicHost(host) || host.endsWith(".consul")) throw invalid("it is a private name");
	return host;
}

/** Parses the domains' keys, oldest first. Keys that the API would not have written are left out. */
export function parseDomainRecords(
	keys: readonly { readonly key: string; readonly text: string; readonly createIndex: number }[],
): readonly DomainRecord[] {
	const records = keys.flatMap(({ key, text, createIndex }) => {
		const [service = "", host = "", ...rest] = key.slice(routeKeys.domains.length).split("/");
		if (service === "" || rest.length > 0 || !isDomain(host)) return [];
		return { host, service, createIndex, addedAtMs: Date.parse(asString(parseObject(text)["AddedAt"]) ?? "") || 0 };
	});
	return records.sort((a, b) => a.createIndex - b.createIndex);
}

/** Returns whether a host can be given to a service, and is in lowercase ASCII. */
export function isDomain(host: string): boolean {
	try {
		return parseDomain(host) === host;
	} catch (error) {
		if (error instanceof DiscoError) return false;
		throw error;
	}
}

/**
 * Returns why a service may not have a domain, or undefined if it may. The text names no other service, because the
 * caller may be an application that must not learn of it.
 */
export function findDomainConflict(
	host: string,
	service: string,
	{ routed, reserved, given }: HostUsers,
): string | undefined {
	const wildcard = wildcardForHost(host) ?? "";
	const isOther = (name: string) => name !== service;

	if (routed.has(host)) return "it already has a route";
	// An exact host beats a wildcard, so the domain would take requests from the wildcard's service.
	if ([...(routed.get(wildcard) ?? [])].some(isOther)) return `another service has the route ${wildcard}`;
	if ((reserved.get(host) ?? reserved.get(wildcard))?.every(isOther)) return "it is reserved for other services";
	if (given.has(host)) return given.get(host) === service ? undefined : "another service has it";
	return given.size < domainsMax ? undefined : `all services together can have at most ${domainsMax} domains`;
}
