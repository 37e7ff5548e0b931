/** Translates the labels of other load balancers into the Meta of routes. */
import { DiscoError } from "../../lib/errors.ts";
import type { Container } from "../container.ts";
import { nginxProxyRoutes } from "./nginx-proxy.ts";
import { traefikRoutes } from "./traefik.ts";
import { metaByPort, type Translation } from "./translation.ts";

const translators = { "nginx-proxy": nginxProxyRoutes, traefik: traefikRoutes } as const;

export type LabelDialect = keyof typeof translators;

/** Reads the value of `-labels`. Error: `OPTION_INVALID`. */
export function parseDialects(text: string): readonly LabelDialect[] {
	const names = text.toLowerCase().split(/[\s,]+/);
	return [...new Set(names)].flatMap((name) => {
		if (name === "") return [];
		if (Object.hasOwn(translators, name)) return [name as LabelDialect];
		throw new DiscoError("OPTION_INVALID", `-labels: "${name}" is neither nginx-proxy nor traefik`);
	});
}

/** Returns the routes by port. Labels of two dialects are refused, because one could open what the other protects. */
export function translateLabels(container: Container, dialects: readonly LabelDialect[]) {
	const all: readonly Translation[] = dialects.map((dialect) => translators[dialect](container));
	const routed = all.filter(({ routes }) => routes.length > 0);
	const { routes = [], name } = routed[0] ?? {};
	const problem = "it has labels of both nginx-proxy and Traefik; remove one kind, or set SERVICE_ROUTE";
	return {
		ports: metaByPort(routed.length > 1 ? routes.map((route) => ({ ...route, problem })) : routes),
		name,
		warnings: all.flatMap(({ warnings }) => warnings),
	};
}
