import type { DomainRecord } from "../../protocol/routes/domains.ts";
import type { RouteAddress } from "../../protocol/routes/index.ts";
import type { UserList } from "../options/auth-users.ts";
import type { RouteOptions } from "../options/list.ts";
import type { Claim } from "./labels.ts";

/** The KV record that says which service owns an address. */
export interface Owner {
	readonly Service: string;
	/**
	 * One of the addresses of this place, so that a balancer that starts while the service has no instance can restore
	 * the route.
	 */
	readonly Address: string;
	/** For an internal name with `ROUTE_CALLERS`, the Compose project that the address belongs to. */
	readonly Project?: string;
	/** The services that were refused while an owner had instances. They never get the address by themselves. */
	readonly Rivals?: readonly string[];
	/** For an internal name without `ROUTE_CALLERS`, the other Compose projects that have claimed it. */
	readonly OtherProjects?: readonly string[];
	/** Set if the route has expired. The record then only keeps the rivals out, and any other service may follow. */
	readonly HasExpired?: true;
	readonly Primary?: Primary;
	/**
	 * The `instanceName` of each instance that has stood by while the primary existed, oldest first. These have other
	 * data, so only `disco routes move` gives them the address.
	 */
	readonly Standbys?: readonly string[];
	/** Set once the primary's container or machine has been removed. An instance that never stood by may then follow. */
	readonly IsPrimaryRemoved?: true;
}

/** The one instance that gets the connections to `tcp://NAME.internal`. */
export interface Primary {
	readonly Node: string;
	/** The container's name, or the instance's ID outside Docker. */
	readonly Name: string;
	/** A container leaves the catalog whenever it stops, so it remains the primary even while it is absent. */
	readonly IsContainer: boolean;
}

/** The content of the keys below `disco/routes/`. */
export interface RouteRecords {
	readonly users: ReadonlyMap<string, UserList>;
	/** The text of each option set, by name. */
	readonly sets: ReadonlyMap<string, string>;
	/** The services that may use a host or wildcard. */
	readonly reserved: ReadonlyMap<string, readonly string[]>;
	/** The domains that were given to services, oldest first. */
	readonly domains?: readonly DomainRecord[] | undefined;
	/** The owners by place, which is an address without its scheme. */
	readonly owners: ReadonlyMap<string, Owner>;
}

/** The capabilities of the balancer. */
export interface RouteSettings {
	readonly kind: "haproxy" | "nginx";
	readonly tcpPorts: readonly number[];
	/** The partials that `ROUTE_USE` may refer to. */
	readonly partials: ReadonlySet<string>;
}

/** Describes who served a route when it lost its last instances, so that a renamed service can be recognized. */
export interface Departure {
	/** The names of those instances, from `instanceName`. */
	readonly instances: readonly string[];
	/** The other services that were already waiting for the address. */
	readonly rivals: readonly string[];
	/** The `routerIdentity` of each instance that had Traefik labels. */
	readonly routers: readonly string[];
	/** The group of each instance that `disco deploy` was replacing. */
	readonly groups: readonly string[];
}

/** An address with the instances that serve it. */
export interface Route {
	/** The prefix of the lookup keys of all matching requests, such as `https://example.com/api/`. */
	readonly key: string;
	readonly address: RouteAddress;
	readonly service: string;
	/** The number of its backend, which never changes. */
	readonly number: number;
	/**
	 * The claims of its service, each of which is an instance's request to serve this address. Those with a problem get
	 * no requests.
	 */
	readonly claims: readonly Claim[];
	/**
	 * The options of the primary or else the newest usable instance, plus the protection of the others. Without
	 * instances, the last options are kept.
	 */
	readonly options: RouteOptions;
	/** The last few options that it had before. HAProxy still applies one of them until its next reload. */
	readonly previousOptions: readonly RouteOptions[];
	/** Set if the route only redirects to another address. */
	readonly redirectTo: RouteAddress | undefined;
	/** The time since which the service has had no instance with this address; undefined while it has one. */
	readonly vacantSinceMs: number | undefined;
	readonly departure?: Departure;
	/**
	 * For a route without instances: whether it has an owner record. If that record is then deleted, the route is
	 * removed.
	 */
	readonly wasRecorded?: boolean;
	/** The one instance that gets all connections. Absent if all instances share the requests. */
	readonly primary?: Primary | undefined;
	/** If false, requests get 503 immediately. */
	readonly isAvailable: boolean;
}

export interface RouteTable {
	/** The routes, by `Route.key`. */
	readonly routes: ReadonlyMap<string, Route>;
	/** Claims without a route, each with its problem. */
	readonly refused: readonly Claim[];
	/** The backend numbers of the forward auth services that routes use. */
	readonly authServices: ReadonlyMap<string, number>;
	/** The number of backends, including spare ones. */
	readonly backendCount: number;
	/** The owner records that should be stored. */
	readonly owners: ReadonlyMap<string, Owner>;
	/** The time at which the table changes even without new input. */
	readonly expiresAtMs: number;
}
