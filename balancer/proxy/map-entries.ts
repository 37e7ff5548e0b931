import { memoizeByObject } from "../../lib/collections/memoize.ts";
import { backendNumber } from "../../protocol/routes/backend-number.ts";
import type { RouteAddress } from "../../protocol/routes/index.ts";
import { ownTokenPrefixes } from "../certificates/index.ts";
import { addCallerEntries } from "../inside/entries.ts";
import { isProtected } from "../options/list.ts";
import { routeMapKey } from "../routes/table.ts";
import type { Route } from "../routes/types.ts";
import { previousBackend } from "./backends.ts";
import { addDomainEntries } from "./domain-entries.ts";
import type { Snapshot } from "./snapshot.ts";

/** The state of the HAProxy process that will receive the entries. */
export interface LoadedState {
	/** The names of its numbered backends. */
	readonly backends: ReadonlyMap<number, string>;
	/** Its current map entries. */
	readonly entries: ReadonlyMap<string, string>;
}

export interface PublicPorts {
	readonly httpPort: number;
	readonly httpsPort: number;
}

const httpKey = memoizeByObject(({ key }: Route) => key.replace("https:", "http:"));
const challengeKey = memoizeByObject(
	({ host }: Pick<RouteAddress, "host">) => `http://${host}/.well-known/acme-challenge/`,
);

/**
 * Builds HAProxy's route map, in which a request's `SCHEME://HOST/PATH/` is looked up by prefix. A value is the name of
 * a backend, optionally followed by a colon and an argument for it. Besides the backends of routes, there are these
 * values:
 *
 * - `https`: redirects to HTTPS.
 * - `redirect:URL`: redirects to another address.
 * - `unavailable` (HTTP) and `closed` (TCP): reject the request.
 * - `unknown`: responds with 404.
 * - `acme:THUMBPRINT`: responds to an HTTP-01 challenge.
 *
 * The map also holds flags that the template looks up under keys with made-up schemes, such as `guarded://HOST/`.
 */
export function mapEntries(snapshot: Snapshot, loaded: LoadedState, ports: PublicPorts): ReadonlyMap<string, string> {
	const { table, backends, held, link, inside } = snapshot;
	const entries = new Map<string, string>();

	for (const route of table.routes.values()) {
		const { key, address, number } = route;
		// A deployment keeps a route available, even if it has had no instance for longer than its hold time.
		const isAvailable = route.isAvailable || held.has(number);
		const value = entryValue(route, isAvailable, backends.get(number)?.backend.name, loaded, ports);
		if (value !== undefined) entries.set(key, value);
		if (address.scheme.startsWith("http") && guardsPaths(route)) entries.set(`guarded://${address.host}/`, "guarded");
		addOtherSchemeEntry(entries, route, value, table);
	}

	for (const route of table.routes.values())
		if (route.address.wholePath !== undefined) coverTrailingSlash(route, entries);

	addDomainEntries(entries, snapshot.domains);
	addDeploymentEntries(entries, snapshot, loaded);
	if (inside !== undefined) addCallerEntries(entries, inside.access);

	// For the mTLS link: the balancers that may connect, and the local TCP instances that they can reach.
	for (const name of link?.members ?? []) entries.set(`peer://${name}/`, "member");
	for (const { name } of link?.deliveries.link_tcp ?? []) entries.set(`link://${name}/`, "known");

	if (snapshot.isInService) entries.set("health://", "passing");
	addChallengeEntries(entries, snapshot);
	return entries;
}

/**
 * Adds the HTTP entry for an HTTPS route, or the HTTPS entry for an HTTP route, unless that address has its own route.
 * `routeValue` is the map value of the route itself.
 */
function addOtherSchemeEntry(
	entries: Map<string, string>,
	route: Route,
	routeValue: string | undefined,
	table: Snapshot["table"],
): void {
	const { address } = route;
	if (address.scheme === "https") {
		// Plain HTTP is redirected to HTTPS, or straight to the target if the route itself redirects.
		const httpAddressKey = httpKey(route);
		const httpValue = route.redirectTo === undefined ? "https" : (routeValue ?? "https");
		if (!table.routes.has(httpAddressKey)) entries.set(httpAddressKey, httpValue);
	} else if (address.scheme === "http" && (isProtected(route.options) || !route.isAvailable)) {
		// Reject HTTPS requests, which could otherwise reach this path through a route with a shorter path.
		const httpsAddressKey = routeMapKey({ ...address, scheme: "https" });
		if (!table.routes.has(httpsAddressKey)) entries.set(httpsAddressKey, "unavailable");
	}
}

/** Marks the loaded backends on which `disco deploy` is working, and those whose requests must wait. */
function addDeploymentEntries(entries: Map<string, string>, snapshot: Snapshot, loaded: LoadedState): void {
	for (const number of snapshot.deploying) {
		const name = loaded.backends.get(number);
		const { route, backend } = snapshot.backends.get(number) ?? {};
		if (name === undefined || route === undefined) continue;

		entries.set(`deploying://${name}/`, "deploying");

		// An instance that requires other access rules is only available after the reload.
		const awaitsReload = name !== backend?.name && previousBackend(name, route, snapshot.context).servers.length === 0;
		if (snapshot.held.has(number) || awaitsReload) entries.set(`hold://${name}/`, "held");
	}
}

/** Adds the entries that respond to the HTTP-01 challenges for each HTTPS host, once an ACME account exists. */
function addChallengeEntries(entries: Map<string, string>, { table, domains, certificates }: Snapshot): void {
	if (certificates.thumbprint === undefined) return;

	const acmeValue = `acme:${certificates.thumbprint}`;
	const addHost = (address: Pick<RouteAddress, "host">) => {
		for (const prefix of ownTokenPrefixes(certificates, address.host))
			entries.set(challengeKey(address) + prefix.toLowerCase(), acmeValue);
	};

	for (const { address } of table.routes.values())
		if (address.scheme === "https" && !address.host.startsWith("*")) addHost(address);
	for (const domain of domains.served) if (domain.origin.hasHttps) addHost(domain);
}

/**
 * Returns whether a route rejects some or all requests. Its host is then marked as guarded, so that HAProxy rejects
 * ambiguous spellings of a path, which could otherwise bypass the route.
 */
function guardsPaths({ options, isAvailable }: Route): boolean {
	const { except, leftToOthers, hiddenPaths } = options;
	return !isAvailable || isProtected(options) || (except ?? leftToOthers ?? hiddenPaths) !== undefined;
}

/**
 * Applications treat `/admin` and `/admin/` alike. So if a route for exactly one of these paths is protected or
 * unavailable, the other path gets the same map entry, instead of falling through to another route. The route's backend
 * then rejects it.
 */
function coverTrailingSlash({ address, options, isAvailable }: Route, entries: Map<string, string>): void {
	if (isAvailable && !isProtected(options)) return;

	const otherPath = address.wholePath === address.path ? `${address.path}/` : address.path;
	for (const scheme of ["http", "https"] as const) {
		const value = entries.get(routeMapKey({ ...address, scheme }));
		if (value !== undefined) entries.set(routeMapKey({ ...address, scheme, wholePath: otherPath }), value);
	}
}

/**
 * Returns the map value for a route, or undefined if it should have no entry yet. `desiredBackend` is the name that the
 * route's backend has with its current rules.
 */
function entryValue(
	route: Route,
	isAvailable: boolean,
	desiredBackend: string | undefined,
	loaded: LoadedState,
	ports: PublicPorts,
): string | undefined {
	const { key, address, number, redirectTo } = route;
	const isHttp = address.scheme === "http" || address.scheme === "https";
	const rejectingBackend = isHttp ? "unavailable" : "closed";
	if (!isAvailable) return rejectingBackend;
	if (redirectTo !== undefined) return `redirect:${publicUrl(redirectTo, ports)}`;

	// Use the loaded backend if it has the current rules. If it has older rules, keep it only if the address already
	// leads there, because otherwise those rules may belong to a different route that had this number before.
	const loadedBackend = loaded.backends.get(number);
	const currentValue = loaded.entries.get(key);
	if (loadedBackend !== undefined) {
		const hasCurrentRules = loadedBackend === desiredBackend;
		if (hasCurrentRules || backendNumber(currentValue ?? "") === number) return loadedBackend;
	}

	// The route has to wait for a reload. If it is protected or the address already has an entry, reject its requests in
	// the meantime, so that they do not fall through to a route with a shorter path.
	const mustReject = currentValue !== undefined || isProtected(route.options);
	return mustReject ? rejectingBackend : undefined;
}

export function publicUrl({ scheme, host, path }: RouteAddress, { httpPort, httpsPort }: PublicPorts): string {
	const [port, defaultPort] = scheme === "https" ? [httpsPort, 443] : [httpPort, 80];
	return `${scheme}://${host}${port === defaultPort ? "" : `:${port}`}${path}`;
}

/** Returns the route backends among these names, by number. */
export function numberedBackends(names: Iterable<string>): ReadonlyMap<number, string> {
	const numbered = new Map<number, string>();
	for (const name of names) {
		const number = backendNumber(name);
		if (number !== undefined) numbered.set(number, name);
	}
	return numbered;
}
