import { middlewareSetName } from "../../../../registrator/mapping/labels/traefik-middlewares.ts";
import { type Settings, splitList } from "../../../../registrator/mapping/labels/translation.ts";
import type { Middleware } from "./middlewares.ts";
import { traefikContainerRouters } from "./own-routers.ts";
import type { TraefikSetup } from "./setup.ts";

const anyHostRule = /^hostregexp\(`(?:\{\w+:(?:\.|\[[a-z0-9.-]+\])[+*]\}|\^?\.[+*]\$?)`\)$/i;
/**
 * Traefik's default priority is the length of the rule. Every rule with a host is at least this long, so it beats a
 * router with a lower priority.
 */
const priorityMin = 9;

/** Returns whether a router, defined in a file or on Traefik's own container, redirects all hosts to HTTPS. */
export function redirectsAllHosts(setup: TraefikSetup, middlewares: ReadonlyMap<string, Middleware>): boolean {
	const redirects = (name: string) =>
		middlewares.get(middlewareSetName(name))?.settings.get("redirectscheme.scheme") === "https";
	const isCatchAll = (router: Settings) =>
		anyHostRule.test(router.get("rule") ?? "") && (Number(router.get("priority")) || priorityMin) >= priorityMin;

	return [...setup.routers, ...traefikContainerRouters(setup)].some(
		([, router]) => isCatchAll(router) && splitList(router.get("middlewares")).some(redirects),
	);
}
