import { findingsOf, shownName } from "./rows.ts";
import { table } from "./table.ts";
import { checkOf } from "./traefik-check.ts";
import {
	isFalse,
	listOf,
	type Options,
	portOf,
	type Settings,
	type TranslatedCheck,
	type TranslationContext,
} from "./translation.ts";

export interface Service {
	readonly port: number;
	readonly options: Options;
	readonly middlewares: readonly string[];
	readonly check?: TranslatedCheck | undefined;
	readonly problem?: string | undefined;
	readonly warnings: readonly string[];
}

/** Translates a container's Traefik services, and returns a function that looks up the one that a router refers to. */
export function translateServices(
	defined: ReadonlyMap<string, Settings>,
	defaultPort: number,
	context: TranslationContext,
): (given: string | undefined) => Service {
	const plain = { port: defaultPort, options: {}, middlewares: [], warnings: [] };
	const services = new Map([...defined].map(([name, each]) => [name, serviceOf(name, each, defaultPort, context)]));
	const [only = plain] = services.values();

	return (given) => {
		if (!given) return services.size > 1 ? { ...plain, problem: "it does not specify which service it uses" } : only;

		const shown = given.split("@", 2).map(shownName).join("@");
		const problem = `the service ${shown} is not defined on this container`;
		return services.get(given.toLowerCase().replace(/@docker$/, "")) ?? { ...plain, problem };
	};
}

function serviceOf(name: string, settings: Settings, defaultPort: number, context: TranslationContext): Service {
	const named = (text: string) => `service ${shownName(name)}: ${text}`;
	const { problems, warnings } = findingsOf(table.service, settings);
	const port = portOf(settings.get("loadbalancer.server.port") ?? String(defaultPort));
	const problem = port === undefined ? "loadbalancer.server.port is not a port; use digits only" : problems[0];

	const protocol = settings.get("loadbalancer.server.scheme");
	const weight = settings.get("loadbalancer.server.weight");
	const isSticky = [...settings].some(([key, value]) => key.startsWith("loadbalancer.sticky") && !isFalse(value));

	const check = checkOf(settings, port ?? defaultPort, context);
	const lost = typeof check === "string" ? [`its health check is not translated, because ${check}`] : [];

	return {
		port: port ?? defaultPort,
		options: {
			...(protocol === undefined ? {} : { protocol }),
			...(weight === undefined ? {} : { weight }),
			...(isSticky ? { sticky: "true" } : {}),
		},
		middlewares: listOf(settings.get("middlewares")),
		check: typeof check === "string" ? undefined : check,
		problem: problem && named(problem),
		warnings: [...lost, ...warnings].map(named),
	};
}
