import { middlewareSetName, type Settings, splitList } from "../../../../registrator/importers/index.ts";
import type { Middleware } from "./middlewares.ts";
import type { TraefikSetup } from "./setup.ts";
import { traefikContainerRouters } from "./traefik-container-routers.ts";

/** Matches a Traefik rule that accepts every host, such as HostRegexp(`.+`) in v3 or HostRegexp(`{host:.+}`) in v2. */
const anyHostRulePattern = /^hostregexp\(`(?:\{\w+:(?:\.|\[[a-z0-9.-]+\])[+*]\}|\^?\.[+*]\$?)`\)$/i;
/**
 * The lowest priority at which a router can count as a catch-all. Traefik's default priority is the length of the rule,
 * and every rule with a host is at least this long. A router with a lower priority therefore loses to all of them, and
 * receives only requests for unknown hosts.
 */
const priorityMin = 9;

/** Returns whether a router, defined in a file or on Traefik's own container, redirects all hosts to HTTPS. */
export function redirectsAllHosts(setup: TraefikSetup, middlewares: ReadonlyMap<string, Middleware>): boolean {
	const redirects = (name: string) =>
		middlewares.get(middlewareSetName(name))?.settings.get("redirectscheme.scheme") === "https";
	const isCatchAll = (router: Settings) =>
		anyHostRulePattern.test(router.get("rule") ?? "") && (Number(router.get("priority")) || priorityMin) >= priorityMin;

	return [...setup.routers, ...traefikContainerRouters(setup)].some(
		([, router]) => isCatchAll(router) && splitList(router.get("middlewares")).some(redirects),
	);
}
