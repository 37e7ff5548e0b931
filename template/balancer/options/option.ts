import type { GoType } from "../../gotmpl/index.ts";
import type { UserList } from "./auth-users.ts";

/** The things outside of a route to which its options can refer. */
export interface OptionContext {
	readonly users: ReadonlyMap<string, UserList>;
	/** The names of the backends of login services. */
	readonly authBackends: ReadonlyMap<string, string>;
}

export const emptyContext: OptionContext = { users: new Map(), authBackends: new Map() };

/** An option of routes. Its value is never text of a configuration file. */
export interface RouteOption<Value> {
	/** The name after `ROUTE_`. A final `*` stands for any name. Absent if only the balancer sets the option. */
	readonly label?: string;
	/** The cells of its row in the manual. */
	readonly example?: string;
	readonly meaning: string;
	/** Reads a trimmed value, and returns undefined for the default. `name` is the text for the `*`. Errors: `wrong`, `invalid`. */
	read?(text: string, name: string, previous: Value | undefined): Value | undefined;
	/** Combines the value of a set with a later one. Without this, the later one wins. */
	add?(previous: Value, later: Value): Value;
	/** Another label that the route must have. */
	readonly needs?: string;
	/** Set if it protects, so that a route is closed rather than served without it. Refused clients also get no shorter path. */
	readonly refuses?: "clients" | "requests";
	/** Set if it changes who reaches an instance, or how. Until HAProxy has loaded it, an instance that asks for it gets no requests. */
	readonly changesAccess?: true;
	/** Set if it also works with `tcp://` and `tls://`. */
	readonly worksWithTcp?: true;
	/** Returns what the balancer lacks for this value. */
	lack?(
		value: Value,
		has: { users: OptionContext["users"]; partials: ReadonlySet<string>; kind: string },
	): string | undefined;
	/** Returns its words in `disco routes` and the web UI, which must contain no secret. */
	describe?(value: Value): string | readonly string[];
	/** Returns the fields that templates see in a route, also in one without this option. */
	fields?(value: Value | undefined, context: OptionContext): Readonly<Record<string, unknown>>;
	/** The types of the fields that are not a text, a number, a flag or a list of texts. */
	readonly types?: Readonly<Record<string, GoType>>;
	/** Defines its lines for places in the built-in templates. If it has none for nginx, its routes are closed there. */
	readonly template?: string;
}
