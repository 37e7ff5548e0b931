import { readOwners } from "../../../balancer/index.ts";
import { type Client, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { fittedColumns } from "../../../lib/terminal/columns.ts";
import { showInvisible } from "../../../lib/text/index.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import type { Domain } from "../../../protocol/api/index.ts";
import { compareDomainStates } from "../../../protocol/routes/domain-states.ts";
import { isDomain, parseDomain } from "../../../protocol/routes/domains.ts";
import { parseRouteAddress, type RouteAddress, routeAddressText } from "../../../protocol/routes/index.ts";
import { readExternalInstances } from "./external.ts";

/** Gives a domain to a service, and returns its name. Errors: `ROUTE_INVALID`, `ROUTE_REFUSED`. */
export async function addDomain(client: Client, domain: string, service: string): Promise<string> {
	const host = parseDomain(domain);
	await client.domains.add(host, service).catch((error: unknown) => {
		if (isHttpStatus(error, 409)) throw new DiscoError("ROUTE_REFUSED", error.body.trim());
		if (isHttpStatus(error, 404))
			throw new DiscoError("ROUTE_REFUSED", "this agent cannot give a domain to a service; upgrade all machines first");
		throw error;
	});
	return host;
}

/**
 * Lists the domains of services, or only those with this name. Consul and older agents have none. The result is
 * undefined if the token may not list them, or in another datacenter, where routes must stay manageable.
 */
export async function readDomains(client: Client, host?: string): Promise<readonly Domain[] | undefined> {
	if (host !== undefined && !isDomain(host)) return [];

	return client.domains.list(host === undefined ? {} : { domain: host }).catch((error: unknown) => {
		if (isHttpStatus(error, 404)) return [];
		if (isHttpStatus(error, 400) || isHttpStatus(error, 403)) return undefined;
		throw error;
	});
}

/** Removes a domain, also from the services that were refused it and would get it next. Returns whether it existed. */
export async function removeDomain(client: Client, { host, path }: RouteAddress): Promise<boolean> {
	const domains = (path === "" && (await readDomains(client, host))) || [];
	for (const { Service } of domains.toReversed()) await client.domains.remove(host, Service);
	return domains.length > 0;
}

/** Rejects a route that would take a host from the service that it was given to. Error: `ROUTE_REFUSED`. */
export async function rejectGivenHost(client: Client, { host }: RouteAddress): Promise<void> {
	const domain = (await readDomains(client, host))?.find(({ State }) => State !== "refused");
	if (domain !== undefined)
		throw new DiscoError(
			"ROUTE_REFUSED",
			`${host} is a domain of the service ${domain.Service}; run "disco routes remove ${host}" first`,
		);
}

/**
 * Rejects a target such as `http://web.internal` that names one of disco's own services or routes. Only containers
 * resolve such a name. Other names below `.internal` may exist in the network's DNS. Error: `ROUTE_INVALID`.
 */
export async function rejectInternalTargets(
	client: Client,
	address: RouteAddress,
	urls: readonly string[],
): Promise<void> {
	const hosts = urls.flatMap((url) => /^(?:\w+:\/\/)?([\w.-]+\.internal)(?:[:/]|$)/.exec(url.toLowerCase())?.[1] ?? []);
	if (hosts.length === 0) return;

	// A host outside Docker may be named after its own DNS name, so only a service with a route counts.
	const owners = (await readOwners(client)).map(({ owner }) => owner);
	const external = new Set((await readExternalInstances(client)).map(({ Service }) => Service));
	for (const host of hosts) {
		const owner = owners.find(
			({ Address, Service }) =>
				!external.has(Service) && (parseRouteAddress(Address).host === host || `${Service}.internal` === host),
		);
		if (owner === undefined) continue;

		const advice = address.scheme.startsWith("http")
			? `to give it a domain, run "disco routes add ${shellWord(address.host)} ${shellWord(owner.Service)}"`
			: `add ${routeAddressText(address)} to its ROUTE label instead`;
		throw new DiscoError(
			"ROUTE_INVALID",
			`the balancer cannot resolve ${host}, which means the service ${owner.Service}; ${advice}`,
		);
	}
}

/** Returns whether a domain needs the operator's attention. A pending one waits for its customer. */
export function hasDomainProblem({ State }: Domain): boolean {
	return State !== "ok" && State !== "pending";
}

/** Formats a table with the worst states first. */
export function formatDomains(domains: readonly Domain[], width: number | undefined): string {
	const rows = domains
		.toSorted(compareDomainStates)
		.map(({ Name, Service, State, Problem }) => [Name, Service, State, Problem].map(showInvisible));
	return fittedColumns([["DOMAIN", "SERVICE", "STATE", "PROBLEM"], ...rows], { width, expendable: [] });
}
