import type { RouteAddress } from "../../protocol/routes/index.ts";
import { takesRequests } from "../../template/haproxy/index.ts";
import type { CertificateState } from "../certificates/index.ts";
import type { InternalNamesState } from "../inside/inside.ts";
import type { LinkState } from "../link/link.ts";
import { buildDeliveries, type Deliveries } from "../link/servers.ts";
import type { OptionContext } from "../options/option.ts";
import { type DomainTable, noDomains } from "../routes/domains.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { Route, RouteRecords, RouteTable } from "../routes/types.ts";
import { buildBackend, buildServers, plainBackendName, type RouteBackend, usesRealAddresses } from "./backends.ts";
import type { Ejected } from "./ejected-servers.ts";

/** The complete desired state of the balancer at one moment. */
export interface Snapshot {
	readonly table: RouteTable;
	/** The domains that were given to services. */
	readonly domains: DomainTable;
	readonly context: OptionContext;
	/** The backends in use, by number. Backends of forward auth services have no route. */
	readonly backends: ReadonlyMap<number, { readonly route: Route | undefined; readonly backend: RouteBackend }>;
	/** The numbers of the backends on which `disco deploy` is working, and whose hold time it may extend. */
	readonly deploying: ReadonlySet<number>;
	/** Those of them whose requests wait until they have an instance again. */
	readonly held: ReadonlySet<number>;
	readonly certificates: CertificateState;
	/** The state of the mTLS link to other balancers, if it is enabled. */
	readonly link?: (LinkState & { readonly deliveries: Deliveries }) | undefined;
	/** The state of the internal names, if any route is restricted to certain callers. */
	readonly inside?: InternalNamesState | undefined;
	/** Whether the health path passes, if there is one. */
	readonly isInService?: boolean | undefined;
}

export interface SnapshotInput {
	readonly table: RouteTable;
	readonly domains?: DomainTable;
	readonly users: RouteRecords["users"];
	readonly instancesOf: (service: string) => readonly RouteInstance[];
	readonly certificates: CertificateState;
	readonly link?: LinkState | undefined;
	readonly isDeploying?: (address: RouteAddress) => boolean;
	readonly isInService?: boolean | undefined;
	readonly getEjected?: (routeKey: string) => Ejected | undefined;
	readonly inside?: InternalNamesState | undefined;
}

/** Builds a snapshot. The backends of unchanged routes are the same objects as in `previous`. */
export function buildSnapshot(
	{
		table,
		domains = noDomains,
		users,
		instancesOf,
		certificates,
		link,
		inside,
		getEjected,
		isDeploying,
		isInService,
	}: SnapshotInput,
	previous: Snapshot | undefined,
): Snapshot {
	const authBackends = new Map([...table.authServices].map(([service, number]) => [service, plainBackendName(number)]));
	const context = { users, authBackends, hasLink: link !== undefined };

	const backends = new Map<number, { route: Route | undefined; backend: RouteBackend }>();
	const deploying = new Set<number>();
	const held = new Set<number>();
	for (const route of table.routes.values()) {
		// A backend depends on its route, on the user lists if the route has basic auth, and on its ejected instances.
		const before = previous?.backends.get(route.number);
		const ejected = getEjected?.(route.key);
		const hasSameUsers = route.options.auth === undefined || previous?.context.users === users;
		const isUnchanged = before?.route === route && hasSameUsers && before.backend.ejected === ejected;

		const build = () => {
			const instances = route.claims.map(({ instance }) => instance);
			return {
				...buildBackend(route, context, ejected),
				usesRealAddresses: usesRealAddresses(instances, before?.backend),
			};
		};
		const served = isUnchanged ? before : { route, backend: build() };
		backends.set(route.number, served);
		if (!isDeploying?.(route.address) || !waitsForDeployment(route)) continue;

		deploying.add(route.number);
		if (!served.backend.servers.some(takesRequests)) held.add(route.number);
	}

	for (const [service, number] of table.authServices) {
		const backend = {
			name: plainBackendName(number),
			servers: buildServers(instancesOf(service), "http", context),
			serverLine: "",
			usesRealAddresses: usesRealAddresses(instancesOf(service), previous?.backends.get(number)?.backend),
		};
		backends.set(number, { route: undefined, backend });
	}

	const authInstances = [...table.authServices.keys()].flatMap(instancesOf);
	return {
		table,
		domains,
		context,
		backends,
		deploying,
		held,
		certificates,
		inside,
		isInService,
		link: link && { ...link, deliveries: buildDeliveries(table, authInstances) },
	};
}

/**
 * Returns whether a deployment may extend the time for which a route's requests wait. An explicit `ROUTE_HOLD` is an
 * upper limit, so such a route keeps its own hold time. A route whose labels are invalid stays disabled.
 */
function waitsForDeployment(route: Route): boolean {
	const isEnabled = route.isAvailable || route.vacantSinceMs !== undefined;
	const holdsByDefault = route.options.hold === undefined && route.redirectTo === undefined;
	return isEnabled && holdsByDefault;
}

/** Returns the hosts and wildcards that need a certificate. */
export function httpsHosts({ routes }: RouteTable): ReadonlySet<string> {
	const hosts = new Set<string>();
	for (const { address } of routes.values()) if (address.scheme === "https") hosts.add(address.host);
	return hosts;
}
