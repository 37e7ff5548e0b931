import type { GoType } from "../../gotmpl/index.ts";
import type { UserList } from "./auth-users.ts";

/** The data outside a route that its options can refer to. */
export interface OptionContext {
	readonly users: ReadonlyMap<string, UserList>;
	/** The backend names of the forward auth services, by service. */
	readonly authBackends: ReadonlyMap<string, string>;
}

export const emptyContext: OptionContext = { users: new Map(), authBackends: new Map() };

/** Defines a route option. An option's value is never raw configuration text. */
export interface RouteOption<Value> {
	/** The name after `ROUTE_`. A trailing `*` matches any name. Absent if only the balancer sets the option. */
	readonly label?: string;
	/** `example` and `meaning` fill the option's row in the manual. */
	readonly example?: string;
	readonly meaning: string;
	/**
	 * Parses a trimmed value, and returns undefined for the default. `name` is the text that matched the `*`. Errors:
	 * `wrongValue`, `invalid`.
	 */
	read?(text: string, name: string, previous: Value | undefined): Value | undefined;
	/** Combines the value from an option set with a later value. Without this method, the later value wins. */
	add?(previous: Value, later: Value): Value;
	/** Another label that the route must have. */
	readonly needs?: string;
	/**
	 * Set if the option is a protection, so that the route is disabled rather than served without it. Rejected clients do
	 * not fall through to a route with a shorter path either.
	 */
	readonly refuses?: "clients" | "requests";
	/**
	 * Set if the option changes who reaches an instance, or how. An instance that uses the option gets no requests until
	 * HAProxy has loaded it.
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
	/** Returns the fields that templates see in a route. It is also called for routes without this option. */
	fields?(value: Value | undefined, context: OptionContext): Readonly<Record<string, unknown>>;
	/** The Go types of the fields that are not a string, a number, a boolean or a list of strings. */
	readonly types?: Readonly<Record<string, GoType>>;
	/**
	 * The lines that the option inserts into the built-in templates. If there are none for nginx, routes with this option
	 * are disabled there.
	 */
	readonly template?: string;
}
