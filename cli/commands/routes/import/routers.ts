/** Translates the routers in dynamic files, using the same functions as for routers in labels. */
import { hash } from "node:crypto";
import { listRouteProblems } from "../../../../protocol/routes/meta-keys.ts";
import {
	anyHost,
	buildRouterRoutes,
	displayName,
	metaByPort,
	type Options,
	resolveRouterConflicts,
	type Settings,
	splitList,
	type TranslatedRouter,
	translateMiddleware,
	translateRouter,
} from "../../../../registrator/importers/index.ts";
import { fitRoutesIntoMeta, pairsMax } from "../../../../registrator/index.ts";
import type { ContainerRouter } from "./container-routers.ts";
import { hasOwnRouterAt } from "./container-targets.ts";
import { readEntryPoints } from "./entry-points.ts";
import type { Middleware } from "./middlewares.ts";
import { usesV3RuleSyntax } from "./rule-syntax.ts";
import { type FileService, translateFileService } from "./services.ts";
import type { TraefikSetup } from "./setup.ts";
import { traefikContainerRouters } from "./traefik-container-routers.ts";
import { invalidImport } from "./tree.ts";

/** Limits the cost of comparing every router with every other one. */
const routersMax = 1_000;

export interface ExternalService {
	readonly name: string;
	/** Empty if the service's routes only redirect or reject requests. */
	readonly urls: readonly string[];
	/** Empty if the service has no routes, in which case a previously imported copy is removed. */
	readonly meta: Options;
}

/**
 * Translates the routers in Traefik's files. Routers that point at hosts outside Docker become routes of external
 * `services`. Routers that point at containers are returned as `containerRouters`, for the registrator to handle.
 * Differences from Traefik's behavior are added to `leftOut`.
 */
export function translateFileRouters(
	setup: TraefikSetup,
	middlewares: ReadonlyMap<string, Middleware>,
	leftOut: string[],
): { readonly services: readonly ExternalService[]; readonly containerRouters: readonly ContainerRouter[] } {
	if (setup.routers.size > routersMax) throw invalidImport(`an import supports at most ${routersMax} routers`);

	// `serviceNames` and `services` are parallel arrays.
	const serviceNames: string[] = [];
	const services: FileService[] = [];
	const containerRouters: ContainerRouter[] = [];
	const translated = [...setup.routers, ...traefikContainerRouters(setup)].flatMap(([name, settings]) => {
		const reference = (settings.get("service") ?? "").replace(/@file$/, "");
		const service = translateFileService(reference, setup);
		if (isBuiltInService(reference)) {
			leftOut.push(`Traefik router ${displayName(name)}: ${service.unusableReason}`);
			return [];
		}

		// If no file defines the service, the router gets a service of its own.
		const serviceKey = setup.services.has(reference) ? reference : `router-${name}`;
		if (!serviceNames.includes(serviceKey)) {
			serviceNames.push(serviceKey);
			services.push(service);
		}

		// The translation was written for labels and groups routes by container port, so the service's index stands in for
		// the port.
		const port = serviceNames.indexOf(serviceKey);
		const router = translateFileRouter(name, settings, { ...service, port }, setup, middlewares);
		const { target } = service;
		if (target === undefined || "redirect" in router.options) return router;

		// Do not hand a protected router to the registrator if the container has its own router for the same host. If
		// `DISCO_TRAEFIK_ROUTERS` were ever lost, the container's router would expose what this router protects.
		const hosts = router.matches.map(({ host }) => host);
		if (router.protections.length > 0 && hasOwnRouterAt(target, hosts, setup)) return router;

		const middlewareList = [...splitList(settings.get("middlewares")), ...service.middlewares].join();
		containerRouters.push({ name, settings: new Map([...settings, ["middlewares", middlewareList]]), target });
		leftOut.push(...router.warnings);
		return [];
	});

	const routers = resolveRouterConflicts(translated);
	const externalServices = serviceNames.map((name, at) => {
		const serviceRouters = routers.filter(({ port }) => port === at);
		const meta = buildServiceMeta(serviceRouters, routers);
		leftOut.push(...serviceRouters.flatMap(listRouterMessages), ...listRouteProblems(meta));

		const urls = "route" in meta ? (services[at]?.urls ?? []) : [];
		return { name: toCatalogName(name), urls, meta };
	});
	return { services: externalServices, containerRouters };
}

/**
 * Returns whether a reference names one of Traefik's built-in services, such as its dashboard, whose routers are
 * skipped. `noop@internal` does not count, because redirects use it.
 */
function isBuiltInService(reference: string): boolean {
	return /^(?!noop@).*@internal$/.test(reference);
}

function listRouterMessages({ problem, warnings }: TranslatedRouter): readonly string[] {
	return problem === undefined ? warnings : [problem, ...warnings];
}

/**
 * Returns a valid catalog name for a Traefik service. If the name had to be changed, a hash is appended to keep it
 * unique.
 */
function toCatalogName(name: string): string {
	const sanitized = name
		.toLowerCase()
		.replaceAll(/[^a-z0-9-]/g, "-")
		.slice(0, 48);
	return `traefik-${sanitized}${sanitized === name ? "" : `-${hash("sha256", name, "hex").slice(0, 6)}`}`;
}

function translateFileRouter(
	name: string,
	routerSettings: Settings,
	service: FileService & { readonly port: number },
	setup: TraefikSetup,
	definedMiddlewares: ReadonlyMap<string, Middleware>,
): TranslatedRouter {
	const entryPointAliases = new Map(readEntryPoints(setup).map((each) => [each.name, each.role]));

	// Middlewares that must be translated together with the router are inlined. All others are referenced as option sets.
	const inline = new Map<string, Settings>();
	const middlewares = splitList(routerSettings.get("middlewares")).map((reference) => {
		const baseName = reference.replace(/@(?:file|docker)$/, "");
		const { settings, conflict } = definedMiddlewares.get(baseName) ?? {};
		if (settings === undefined || conflict !== undefined || !needsRouter(baseName, settings)) return `${baseName}@set`;
		inline.set(baseName.toLowerCase(), settings);
		return baseName;
	});

	const settings = new Map([...routerSettings, ["middlewares", middlewares.join()]]);
	const ruleBytes = Buffer.byteLength(routerSettings.get("rule") ?? "");
	const labels = {
		name: displayName(name).replaceAll(/[[\]]/g, "-"),
		settings,
		ruleBytes,
		strayLabelProblem: undefined,
	};
	const router = translateRouter(labels, service, inline, { entryPointAliases, isV3: usesV3RuleSyntax(setup) });

	if (service.unusableReason === undefined || "redirect" in router.options) return router;

	// The service is unusable, so report a problem. Leave the address unclaimed, so that a container can still serve it.
	const matches = router.matches.map((match) => ({ ...match, isClaimed: false }));
	const problem = `Traefik router ${router.name}: ${service.unusableReason}`;
	return { ...router, matches, isFullyTranslated: false, isSchemeUnknown: false, problem };
}

/**
 * Returns whether a middleware must be translated together with its router instead of becoming an option set. That is
 * the case if it cannot be translated without the router's rule, or if it only redirects, so that the router may need
 * no service.
 */
function needsRouter(middleware: string, settings: Settings): boolean {
	const outcome = translateMiddleware({ middleware, settings, isSecure: true });
	return "problem" in outcome || /^(?:https_only|redirect)$/.test(Object.keys(outcome.options).join());
}

/**
 * Returns the service metadata that encodes the routes of one service. `allRouters` contains the routers of all
 * services.
 */
function buildServiceMeta(
	serviceRouters: readonly TranslatedRouter[],
	allRouters: readonly TranslatedRouter[],
): Options {
	// A router with a missing or invalid rule (`isLocal`) was ignored by Traefik, so it must not claim every host.
	const routers = serviceRouters
		.map((each) => ({ ...each, matches: each.matches.filter(({ host }) => !each.isLocal || host !== anyHost) }))
		.filter(({ matches }) => matches.length > 0);

	const routes = serviceRouters.flatMap((router) => buildRouterRoutes(router, allRouters));
	// A router that produces no route must still prevent containers from exposing what it protects.
	const protectingRouter = routers.find(({ problem, protections }) => problem !== undefined && protections.length > 0);
	if (routes.length === 0 && protectingRouter !== undefined)
		routes.push({ ...protectingRouter, addresses: [], options: {}, warnings: [] });

	// All routers of the service have the same stand-in port, so there is at most one result.
	const [translated] = metaByPort({ routes, routers }).values();
	if (translated === undefined) return {};

	// The warnings come last, so that they are dropped first if the metadata has too many entries.
	return Object.fromEntries([...fitRoutesIntoMeta(translated.meta), ...translated.warnings].slice(0, pairsMax - 2));
}
