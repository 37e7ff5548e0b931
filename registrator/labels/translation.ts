import { problemOption, problemText, type RouteMeta } from "../route-keys.ts";

/** Options of a route, by their key without the prefix: `allow`, `header_x_frame_options`. */
export type Options = Readonly<Record<string, string>>;

export interface TranslatedRoute {
	readonly port: number;
	/** Addresses as in `ROUTE`. */
	readonly addresses: readonly string[];
	readonly options: Options;
	/** Why the route must not be served. */
	readonly problem?: string | undefined;
}

/** The routes that a container's labels for another load balancer describe. */
export interface Translation {
	readonly routes: readonly TranslatedRoute[];
	/** Name of the service, if the dialect has its own. */
	readonly name?: string;
	readonly warnings: readonly string[];
}

/** Numbers the routes of each port: `route`, `route_2` and so on. */
export function metaByPort(routes: readonly TranslatedRoute[]): ReadonlyMap<number, RouteMeta> {
	const ports = new Map<number, Map<string, string>>();
	for (const [at, { port, addresses, options, problem }] of routes.entries()) {
		const before = routes.slice(0, at).filter((other) => other.port === port).length;
		const prefix = before === 0 ? "route" : `route_${before + 1}`;
		const meta = ports.get(port) ?? new Map<string, string>();
		ports.set(port, meta.set(prefix, [...new Set(addresses)].join(",")));
		if (problem !== undefined) meta.set(`${prefix}_${problemOption}`, problemText(problem));
		for (const [name, value] of Object.entries(options)) meta.set(`${prefix}_${name}`, value);
	}
	return ports;
}

/** Splits a list at its commas. */
export function listOf(text: string | undefined): readonly string[] {
	return (text ?? "").split(",").flatMap((item) => item.trim() || []);
}

export function portOf(text: string): number | undefined {
	return /^\d{1,5}$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535 ? Number(text) : undefined;
}
