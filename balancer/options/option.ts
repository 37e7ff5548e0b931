import type { GoType } from "../../template/gotmpl/index.ts";
import type { UserList } from "./auth-users.ts";

/** The data outside a route that its options can refer to. */
export interface OptionContext {
	readonly users: ReadonlyMap<string, UserList>;
	/** The backend names of the forward auth services, by service. */
	readonly authBackends: ReadonlyMap<string, string>;
	/** Whether the mTLS link to other balancers is enabled. */
	readonly hasLink?: boolean;
}

export const emptyContext: OptionContext = { users: new Map(), authBackends: new Map() };

/**
 * Defines a route option, which users set with a label such as `ROUTE_LIMIT`. The option parses the label into a
 * `Value`, and gives templates fields that are derived from it. Raw label text never reaches the proxy's configuration.
 */
export interface RouteOption<Value> {
	/** The name after `ROUTE_`. A trailing `*` matches any name. Absent if only the balancer sets the option. */
	readonly label?: string;
	/** A sample value, for the option's row in the manual. */
	readonly example?: string;
	/** What the option does, for its row in the manual. */
	readonly meaning: string;
	/**
	 * Parses a label's trimmed text, and returns undefined for the default value. If the label ends in `*`, `name` is the
	 * part that matched it, and `previous` is the value from the labels parsed so far. Throws the errors from
	 * `invalidValue` and `invalidOption`.
	 */
	read?(text: string, name: string, previous: Value | undefined): Value | undefined;
	/**
	 * Combines the value from an option set with a value from a later set or from the route itself. Without this method,
	 * the later value wins.
	 */
	add?(previous: Value, later: Value): Value;
	/** Set if the value can contain a secret, such as a key in a query. Errors then do not quote it. */
	readonly mayBeSecret?: true;
	/** Another label that the route must also have, without `ROUTE_`. */
	readonly needs?: string;
	/**
	 * Set if the option protects the route. If such an option cannot be applied, the route is disabled rather than served
	 * without it.
	 *
	 * - `clients`: it rejects certain clients. They do not fall through to a route with a shorter path either.
	 * - `requests`: it rejects certain requests, whoever sends them.
	 */
	readonly rejects?: "clients" | "requests";
	/**
	 * Set if the option changes who can reach an instance, or the form in which requests reach it. An instance that uses
	 * the option gets no requests until HAProxy has loaded the option's rules.
	 */
	readonly changesAccess?: true;
	/** Set if it also works with `tcp://` and `tls://`. */
	readonly worksWithTcp?: true;
	/** Describes what the balancer is missing to support this value; undefined if nothing is missing. */
	unmetRequirement?(
		value: Value,
		available: { users: OptionContext["users"]; partials: ReadonlySet<string>; kind: string },
	): string | undefined;
	/** Returns the description shown in `disco routes` and the web UI. It must not contain secrets. */
	describe?(value: Value): string | readonly string[];
	/**
	 * Returns the fields that the option adds to a route's record for templates. It is also called for routes without
	 * this option, with `value` undefined.
	 */
	fields?(value: Value | undefined, context: OptionContext): Readonly<Record<string, unknown>>;
	/** The Go types of the fields that are not a string, a number, a boolean or a list of strings. */
	readonly types?: Readonly<Record<string, GoType>>;
	/**
	 * The lines that the option inserts into the built-in templates, in sections for HAProxy and nginx. If it has no
	 * nginx section, routes with this option are disabled under nginx.
	 */
	readonly template?: string;
}
