import { memoizeByObject } from "../../../lib/collections/memoize.ts";
import type { RouteAddress } from "../../../lib/routes/index.ts";
import { ownTokenPrefixes } from "../certificates/index.ts";
import { addCallerEntries } from "../inside/entries.ts";
import { isProtected } from "../options/list.ts";
import { routeMapKey } from "../routes/table.ts";
import type { Route } from "../routes/types.ts";
import { backendNumber } from "./backends.ts";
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

const plainKey = memoizeByObject(({ key }: Route) => key.replace("https:", "http:"));
const challengeKey = memoizeByObject(({ host }: RouteAddress) => `http://${host}/.well-known/acme-challenge/`);

/**
 * Builds the map from prefixes of `SCHEME://HOST/PATH/` to backends. In a value, any text after a colon is an argument
 * for the backend. A route whose rules are not loaded yet keeps its previous backend. If such a route is new and
 * protected, it is marked unavailable, so that no shorter path handles its requests.
 */
export function mapEntries(snapshot: Snapshot, loaded: LoadedState, ports: PublicPorts): ReadonlyMap<string, string> {
	const { table, backends, certificates, link, inside } = snapshot;
	const entries = new Map<string, string>();

	for (const route of table.routes.values()) {
		const { key, address, number } = route;
		const value = entryValue(route, backends.get(number)?.backend.name, loaded, ports);
		if (value !== undefined) entries.set(key, value);
		if (address.scheme.startsWith("http") && guardsPaths(route)) entries.set(`guarded://${address.host}/`, "guarded");

		if (address.scheme === "https") {
			const plain = plainKey(route);
			if (!table.routes.has(plain)) entries.set(plain, route.redirectTo === undefined ? "https" : (value ?? "https"));
		} else if (address.scheme === "http" && (isProtected(route.options) || !route.isAvailable)) {
			const secure = routeMapKey({ ...address, scheme: "https" });
			if (!table.routes.has(secure)) entries.set(secure, "unavailable");
		}
	}

	for (const route of table.routes.values())
		if (route.address.wholePath !== undefined) coverTrailingSlash(route, entries);

	if (inside !== undefined) addCallerEntries(entries, inside.access);
	for (const name of link?.members ?? []) entries.set(`peer://${name}/`, "member");
	for (const { name } of link?.deliveries.link_tcp ?? []) entries.set(`link://${name}/`, "known");

	if (certificates.thumbprint === undefined) return entries;
	const acmeValue = `acme:${certificates.thumbprint}`;
	for (const { address } of table.routes.values()) {
		if (address.scheme !== "https" || address.host.startsWith("*")) continue;
		for (const prefix of ownTokenPrefixes(certificates, address.host))
			entries.set(challengeKey(address) + prefix.toLowerCase(), acmeValue);
	}

	return entries;
}

/** Returns whether a route rejects requests that could otherwise bypass it with a different spelling of the path. */
function guardsPaths({ options, isAvailable }: Route): boolean {
	return !isAvailable || isProtected(options) || options.except !== undefined || options.leftToOthers !== undefined;
}

/**
 * Applications treat `/admin` and `/admin/` alike, so a protected route for one of them also claims the other, and
 * rejects it.
 */
function coverTrailingSlash({ address, options, isAvailable }: Route, entries: Map<string, string>): void {
	if (isAvailable && !isProtected(options)) return;

	const wholePath = address.wholePath === address.path ? `${address.path}/` : address.path;
	for (const scheme of ["http", "https"] as const) {
		const value = entries.get(routeMapKey({ ...address, scheme }));
		if (value !== undefined) entries.set(routeMapKey({ ...address, scheme, wholePath }), value);
	}
}

function entryValue(
	route: Route,
	wanted: string | undefined,
	loaded: LoadedState,
	ports: PublicPorts,
): string | undefined {
	const { key, address, number, redirectTo } = route;
	const isHttp = address.scheme === "http" || address.scheme === "https";
	const refusal = isHttp ? "unavailable" : "closed";
	if (!route.isAvailable) return refusal;
	if (redirectTo !== undefined) return `redirect:${publicUrl(redirectTo, ports)}`;

	const name = loaded.backends.get(number);
	const current = loaded.entries.get(key);
	if (name !== undefined && (name === wanted || backendNumber(current ?? "") === number)) return name;
	return current !== undefined || isProtected(route.options) ? refusal : undefined;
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
