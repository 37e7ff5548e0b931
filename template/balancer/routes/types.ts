import type { RouteAddress } from "../../../lib/routes/index.ts";
import type { UserList } from "../options/auth-users.ts";
import type { RouteOptions } from "../options/list.ts";
import type { Claim } from "./labels.ts";

/** The record of the service that keeps an address. */
export interface Owner {
	readonly Service: string;
	/** One of its addresses, for balancers that start while it has no instance. */
	readonly Address: string;
	/** The scope of an address with callers. */
	readonly Project?: string;
	readonly Primary?: Primary;
}

/** The one instance that gets the connections to `tcp://NAME.internal`. */
export interface Primary {
	readonly Node: string;
	/** The container's name, or the instance's ID outside Docker. */
	readonly Name: string;
	/** A container leaves the catalog whenever it stops, so it stays the primary then. */
	readonly IsContainer: boolean;
}

/** What the keys below `disco/routes/` say. */
export interface RouteRecords {
	readonly users: ReadonlyMap<string, UserList>;
	/** The texts of the sets of options, by name. */
	readonly sets: ReadonlyMap<string, string>;
	/** The services that may use a host or wildcard. */
	readonly reserved: ReadonlyMap<string, readonly string[]>;
	/** By place: an address without its scheme. */
	readonly owners: ReadonlyMap<string, Owner>;
}

/** What the balancer offers. */
export interface RouteSettings {
	readonly kind: "haproxy" | "nginx";
	readonly tcpPorts: readonly number[];
	/** The partials that `ROUTE_USE` may name. */
	readonly partials: ReadonlySet<string>;
}

/** The situation in which a route lost its last instances. */
export interface Departure {
	/** Their names, from `instanceName`. */
	readonly instances: readonly string[];
	/** The other services that were already waiting for the address. */
	readonly rivals: readonly string[];
	/** The `routerIdentity` of each instance that had labels of Traefik. */
	readonly routers: readonly string[];
	/** The group of each instance that `disco deploy` was replacing. */
	readonly groups: readonly string[];
}

/** An address with the instances that serve it. */
export interface Route {
	/** Begins the keys of all requests that it matches: `https://example.com/api/`. */
	readonly key: string;
	readonly address: RouteAddress;
	readonly service: string;
	/** Number of its backend, which it keeps. */
	readonly number: number;
	/** The claims of its service. Those with a problem get no requests. */
	readonly claims: readonly Claim[];
	/** The options of the instance that decides, with the protection of the others. Without an instance, the last ones stay. */
	readonly options: RouteOptions;
	/** Its last few other options, one of which HAProxy applies until its next reload. */
	readonly previousOptions: readonly RouteOptions[];
	readonly redirectTo: RouteAddress | undefined;
	/** Since when the service has no instance with this address. */
	readonly vacantSinceMs: number | undefined;
	readonly departure?: Departure;
	/** Whether its owner was recorded while it had no instance. Deleting that record removes the route. */
	readonly wasRecorded?: boolean;
	/** Absent if all instances share the requests. */
	readonly primary?: Primary | undefined;
	/** If false, requests get 503 immediately. */
	readonly isAvailable: boolean;
}

export interface RouteTable {
	/** By key. */
	readonly routes: ReadonlyMap<string, Route>;
	/** Claims without a route, each with its problem. */
	readonly refused: readonly Claim[];
	/** The numbers of the backends of services that routes ask for authentication. */
	readonly authServices: ReadonlyMap<string, number>;
	/** Number of backends, including spare ones. */
	readonly backendCount: number;
	/** The records of owners as they should be. */
	readonly owners: ReadonlyMap<string, Owner>;
	/** When the table changes without new input. */
	readonly expiresAtMs: number;
}
