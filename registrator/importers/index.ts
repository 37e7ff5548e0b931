/** Translates the labels of other load balancers into route Meta. */
import { DiscoError } from "../../lib/errors.ts";
import type { Container } from "../docker/container.ts";
import { nginxProxyRoutes } from "./nginx-proxy.ts";
import { traefikRoutes } from "./traefik.ts";
import type { Translation, TranslationContext } from "./translation.ts";

export { findMisspeltLabels, type MisspeltLabel, withMisspeltLabels } from "./misspelt-labels.ts";
export { dockerNames, Neighbourhood } from "./neighbours.ts";
export { parseTraefikSettings, withForwardAuthNames } from "./traefik-settings.ts";
export {
	isFalse,
	isTrue,
	metaByPort,
	type Neighbours,
	type Options,
	type Settings,
	splitList,
	type TraefikSettings,
	type TranslatedCheck,
} from "./translation.ts";

const translators = { "nginx-proxy": nginxProxyRoutes, traefik: traefikRoutes } as const;

/** A load balancer whose labels can be translated. */
export type LabelDialect = keyof typeof translators;

/** Parses the value of `-labels`. Throws `OPTION_INVALID`. */
export function parseDialects(text: string): readonly LabelDialect[] {
	const names = text.toLowerCase().split(/[\s,]+/);
	return [...new Set(names)].flatMap((name) => {
		if (name === "") return [];
		if (Object.hasOwn(translators, name)) return [name as LabelDialect];
		throw new DiscoError("OPTION_INVALID", `-labels: invalid value "${name}"; expected nginx-proxy or traefik`);
	});
}

/**
 * Returns the routes of the dialect that the container uses. If two dialects both define addresses, the routes are
 * disabled, because one dialect could expose what the other protects.
 */
export function translateLabels(
	container: Container,
	dialects: readonly LabelDialect[],
	context: TranslationContext,
): Translation {
	const translations = dialects.map((dialect) => translators[dialect](container, context));
	const withRoutes = translations.filter(({ routes }) => routes.length > 0);
	const withAddresses = withRoutes.filter(({ routes }) => routes.some(({ addresses }) => addresses.length > 0));

	// Prefer a dialect that defines addresses over one whose routes only report a problem.
	const preferred = withAddresses[0] ?? withRoutes[0];
	const chosen = preferred ?? { routes: [], notes: translations.flatMap(({ notes }) => notes ?? []) };

	const problem =
		"the container has both nginx-proxy and Traefik labels; remove one set of labels, or set SERVICE_ROUTE";
	if (withAddresses.length > 1) return { ...chosen, routes: chosen.routes.map((route) => ({ ...route, problem })) };

	const otherProblems = withRoutes.flatMap((each) =>
		each === chosen ? [] : each.routes.flatMap((route) => route.problem ?? []),
	);
	return {
		...chosen,
		routes: chosen.routes.map((route) => ({ ...route, warnings: [...route.warnings, ...otherProblems] })),
	};
}
export { parseForwardAuthAddress } from "./middleware-options.ts";
export { checkLabels, displayName } from "./rows.ts";
export { table } from "./table.ts";
export { defaultName, parseDefaultRule, ruleFunctions } from "./traefik-default-rule.ts";
export { enableLabel, isTraefik, readSharedMiddlewares, serializeSettings } from "./traefik-labels.ts";
export { middlewareSetName, tlsSetName, translateMiddleware } from "./traefik-middlewares.ts";
export { buildRouterRoutes, resolveRouterConflicts } from "./traefik-priorities.ts";
export { plainEntryPoint, secureEntryPoint, type TranslatedRouter, translateRouter } from "./traefik-router.ts";
export { anyHost, parseRule } from "./traefik-rule.ts";
export type { Service } from "./traefik-service.ts";
