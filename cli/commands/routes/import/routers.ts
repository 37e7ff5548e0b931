/** Translates the routers in dynamic files, using the same functions as for routers in labels. */
import { hash } from "node:crypto";
import { displayName } from "../../../../registrator/mapping/labels/rows.ts";
import { translateMiddleware } from "../../../../registrator/mapping/labels/traefik-middlewares.ts";
import {
	buildRouterRoutes,
	resolveRouterConflicts,
} from "../../../../registrator/mapping/labels/traefik-priorities.ts";
import { type TranslatedRouter, translateRouter } from "../../../../registrator/mapping/labels/traefik-router.ts";
import { anyHost } from "../../../../registrator/mapping/labels/traefik-rule.ts";
import {
	metaByPort,
	type Options,
	type Settings,
	splitList,
} from "../../../../registrator/mapping/labels/translation.ts";
import { fitRoutesIntoMeta, pairsMax } from "../../../../registrator/mapping/meta.ts";
import { listRouteProblems } from "../../../../registrator/mapping/route-keys.ts";
import type { ContainerRouter } from "./container-routers.ts";
import { hasOwnRouterAt } from "./container-targets.ts";
import { readEntryPoints } from "./entry-points.ts";
import type { Middleware } from "./middlewares.ts";
import { traefikContainerRouters } from "./own-routers.ts";
import { usesV3RuleSyntax } from "./rule-syntax.ts";
import { type FileService, translateFileService } from "./services.ts";
import type { TraefikSetup } from "./setup.ts";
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
 * Returns an external service for each service that the routers refer to, and the routers that the registrator will
 * handle. Differences from Traefik's behavior are added to `leftOut`.
 */
export function translateFileRouters(
	setup: TraefikSetup,
	middlewares: ReadonlyMap<string, Middleware>,
	leftOut: string[],
): { readonly services: readonly ExternalService[]; readonly containerRouters: readonly ContainerRouter[] } {
	if (setup.routers.size > routersMax) throw invalidImport(`an import supports at most ${routersMax} routers`);

	const names: string[] = [];
	const services: FileService[] = [];
	const containerRouters: ContainerRouter[] = [];
	const translated = [...setup.routers, ...traefikContainerRouters(setup)].flatMap(([name, settings]) => {
		const reference = (settings.get("service") ?? "").replace(/@file$/, "");
		const service = translateFileService(reference, setup);
		if (/^(?!noop@).*@internal$/.test(reference)) {
			leftOut.push(`Traefik router ${displayName(name)}: ${service.unusableReason}`);
			return [];
		}

		const own = setup.services.has(reference) ? reference : `router-${name}`;
		if (!names.includes(own)) services[names.push(own) - 1] = service;
		// The translation groups routes by port, so the service's index is used as its port.
		const router = translateFileRouter(name, settings, { ...service, port: names.indexOf(own) }, setup, middlewares);
		const { target } = service;
		if (target === undefined || "redirect" in router.options) return router;

		// Do not rely on the variable here. If it were lost, the container's own router would expose what this router
		// protects.
		const hosts = router.matches.map(({ host }) => host);
		if (router.protections.length > 0 && hasOwnRouterAt(target, hosts, setup)) return router;

		const all = [...splitList(settings.get("middlewares")), ...service.middlewares].join();
		containerRouters.push({ name, settings: new Map([...settings, ["middlewares", all]]), target });
		leftOut.push(...router.warnings);
		return [];
	});

	const routers = resolveRouterConflicts(translated);
	const external = names.map((name, at) => {
		const own = routers.filter(({ port }) => port === at);
		const meta = buildServiceMeta(own, routers);
		leftOut.push(
			...own.flatMap(({ problem, warnings }) => [problem ?? [], warnings].flat()),
			...listRouteProblems(meta),
		);
		return { name: serviceName(name), urls: "route" in meta ? (services[at]?.urls ?? []) : [], meta };
	});
	return { services: external, containerRouters };
}

function serviceName(name: string): string {
	const plain = name
		.toLowerCase()
		.replaceAll(/[^a-z0-9-]/g, "-")
		.slice(0, 48);
	return `traefik-${plain}${plain === name ? "" : `-${hash("sha256", name, "hex").slice(0, 6)}`}`;
}

function translateFileRouter(
	name: string,
	written: Settings,
	service: FileService & { readonly port: number },
	setup: TraefikSetup,
	defined: ReadonlyMap<string, Middleware>,
): TranslatedRouter {
	const roles = new Map(readEntryPoints(setup).map((each) => [each.name, each.role]));

	const inline = new Map<string, Settings>();
	const middlewares = splitList(written.get("middlewares")).map((reference) => {
		const own = reference.replace(/@(?:file|docker)$/, "");
		const { settings, conflict } = defined.get(own) ?? {};
		if (settings === undefined || conflict !== undefined || !needsRouter(own, settings)) return `${own}@set`;
		inline.set(own.toLowerCase(), settings);
		return own;
	});

	const settings = new Map([...written, ["middlewares", middlewares.join()]]);
	const ruleBytes = Buffer.byteLength(written.get("rule") ?? "");
	const labels = { name: displayName(name).replaceAll(/[[\]]/g, "-"), settings, ruleBytes, stray: undefined };
	const router = translateRouter(labels, service, inline, { roles, isV3: usesV3RuleSyntax(setup) });

	if (service.unusableReason === undefined || "redirect" in router.options) return router;
	// Leave the address unclaimed, so that a container can still serve it.
	const matches = router.matches.map((match) => ({ ...match, isClaimed: false }));
	const problem = `Traefik router ${router.name}: ${service.unusableReason}`;
	return { ...router, matches, isExact: false, isSchemeUnknown: false, problem };
}

/**
 * Returns whether the translation of a middleware depends on the rule, or decides whether the router needs a service.
 */
function needsRouter(middleware: string, settings: Settings): boolean {
	const outcome = translateMiddleware({ middleware, settings, isSecure: true });
	return "problem" in outcome || /^(?:https_only|redirect)$/.test(Object.keys(outcome.options).join());
}

function buildServiceMeta(own: readonly TranslatedRouter[], all: readonly TranslatedRouter[]): Options {
	const routers = own
		.map((each) => ({ ...each, matches: each.matches.filter(({ host }) => !each.isLocal || host !== anyHost) }))
		.filter(({ matches }) => matches.length > 0);

	const routes = own.flatMap((router) => buildRouterRoutes(router, all));
	// A router that produces no route must still prevent containers from exposing what it protects.
	const guard = routers.find(({ problem, protections }) => problem !== undefined && protections.length > 0);
	if (routes.length === 0 && guard !== undefined) routes.push({ ...guard, addresses: [], options: {}, warnings: [] });

	const [found] = metaByPort({ routes, routers }).values();
	return Object.fromEntries(
		found === undefined ? [] : [...fitRoutesIntoMeta(found.meta), ...found.warnings].slice(0, pairsMax - 2),
	);
}
