import { problemOption, problemText, type RouteMeta } from "../../protocol/routes/meta-keys.ts";
import { encodeRoutersMeta, orderMetaKey, type Router } from "../../protocol/routes/translated-routers.ts";
import type { Container } from "../docker/container.ts";

/** Options of a route, by their key without the prefix: `allow`, `header_x_frame_options`. */
export type Options = Readonly<Record<string, string>>;

/** The labels of one router, service or middleware, keyed by the rest of their names in lower case. */
export type Settings = ReadonlyMap<string, string>;

/**
 * Looks up things that the other containers on the same Docker host define. Both functions return undefined if nothing
 * is found, or if several containers have conflicting definitions.
 */
export interface Neighbours {
	/** Returns a middleware by its name in lower case. */
	middleware(name: string): Settings | undefined;
	/** Returns the name of the service that Traefik reached at a container's name and port. */
	serviceAt(host: string, port: number): string | undefined;
}

/**
 * Applies Traefik's default rule template to a container. Returns the rule for routers that have none, and the router
 * name to use if the container defines no routers at all.
 */
export type DefaultRule = (
	container: Container,
) => { readonly router: string; readonly rule: string } | { readonly problem: string };

/** The parts of Traefik's own configuration that the registrator needs. */
export interface TraefikSettings {
	readonly defaultRule: DefaultRule | undefined;
	/** Maps the lower-case name of each entry point to `web` or `websecure`. */
	readonly entryPoints: ReadonlyMap<string, string>;
	/** The forward auth services: the name under which to register each, its container, and its port. */
	readonly logins: readonly Readonly<Record<"service" | "container" | "port", string>>[];
	/** Whether Traefik parsed rules only with the version 3 syntax. */
	readonly isV3: boolean;
	/**
	 * The routers in Traefik's files that lead to a container, keyed by container name. They have the form of labels
	 * without the `traefik.` prefix.
	 */
	readonly routers: ReadonlyMap<string, Settings>;
}

export interface TranslatedRoute {
	readonly port: number;
	/** Addresses as in `ROUTE`. Only a route with a problem may have none. */
	readonly addresses: readonly string[];
	readonly options: Options;
	/** Why the route must not be served. */
	readonly problem?: string | undefined;
	/** Differences from the other balancer's behaviour that do not disable the route. */
	readonly warnings: readonly string[];
}

/** A health check of another balancer. */
export interface TranslatedCheck {
	/** Values of `SERVICE_CHECK_*`, by their keys in lower case. */
	readonly settings: Options;
	readonly port: number | undefined;
	readonly hostHeader: string | undefined;
}

/** The routes described by a container's labels for another load balancer. */
export interface Translation {
	readonly routes: readonly TranslatedRoute[];
	/** The service name, if the dialect defines one. */
	readonly name?: string;
	/** The network that the labels prefer. */
	readonly network?: string | undefined;
	/** The health checks, by port. */
	readonly checks?: ReadonlyMap<number, TranslatedCheck>;
	/**
	 * The routers, which balancers compare with those of other containers so that no route bypasses their protections.
	 */
	readonly routers?: readonly (Router & { readonly port: number })[];
	/** Additional Meta for each routed port. */
	readonly meta?: Options;
	/** Warnings that go only to the log, because no change to the labels would resolve them. */
	readonly notes?: readonly string[];
}

/** The settings of the registrator that translators need. */
export interface TranslationContext {
	/** Whether containers are reached at their own addresses. */
	readonly internal: boolean;
	/** Returns whether the container's own metadata defines a check for a port. */
	readonly hasCheck: (port: number) => boolean;
	readonly neighbours?: Neighbours | undefined;
	readonly traefik?: TraefikSettings | undefined;
}

export interface TranslatedPort {
	/** The keys that balancers need to serve the routes safely. */
	readonly meta: RouteMeta;
	/**
	 * The keys that may be left out if Meta is full: warnings such as `warning_route_2`, and the order of middlewares.
	 */
	readonly warnings: RouteMeta;
}

/** Converts a translation to the Meta of each port, numbering the routes `route`, `route_2` and so on. */
export function metaByPort({
	routes,
	routers = [],
	meta: extraMeta = {},
}: Translation): ReadonlyMap<number, TranslatedPort> {
	const ports = new Set(routes.map(({ port }) => port));
	return new Map(
		[...ports].map((port) => {
			const { meta, warnings } = encodeRoutes(routes.filter((route) => route.port === port));
			const routerMeta = encodeRoutersMeta(routers.filter((router) => router.port === port));
			return [port, { meta: new Map([...meta, ...routerMeta, ...Object.entries(extraMeta)]), warnings }];
		}),
	);
}

/** Converts the routes of one port to Meta keys. */
function encodeRoutes(routes: readonly TranslatedRoute[]): TranslatedPort {
	const meta = new Map<string, string>();
	const warnings = new Map<string, string>();

	for (const [index, { addresses, options, problem, warnings: routeWarnings }] of routes.entries()) {
		const prefix = index === 0 ? "route" : `route_${index + 1}`;
		if (addresses.length > 0) meta.set(prefix, [...new Set(addresses)].join(","));
		if (problem !== undefined) meta.set(`${prefix}_${problemOption}`, problemText(problem));

		const { order, ...routeOptions } = options;
		for (const [name, value] of Object.entries(routeOptions)) meta.set(`${prefix}_${name}`, value);

		// The order of middlewares is stored under a separate key rather than as a route option, because an older
		// balancer would not know that option, and would disable the route.
		if (order !== undefined) warnings.set(orderMetaKey(prefix), order);
		if (routeWarnings.length > 0) warnings.set(`warning_${prefix}`, warningText(routeWarnings));
	}

	return { meta, warnings };
}

function warningText(texts: readonly string[]): string {
	const all = [...new Set(texts)].join("; ");
	const text = problemText(all);
	return text.length < all.length ? `${text}... (the registrator's log has the rest)` : text;
}

/** Splits a comma-separated list, trims the items, and drops empty ones. */
export function splitList(text: string | undefined): readonly string[] {
	return (text ?? "").split(",").flatMap((item) => item.trim() || []);
}

export function parsePort(text: string): number | undefined {
	return /^\d{1,5}$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535 ? Number(text) : undefined;
}

/** Parses a boolean the way Traefik does. */
export function isTrue(text: string | undefined): boolean {
	return /^(?:true|t|1)$/i.test(text ?? "");
}

export function isFalse(text: string | undefined): boolean {
	return /^(?:false|f|0)$/i.test(text ?? "");
}
