import { checkLabels, displayName } from "./rows.ts";
import { table } from "./table.ts";
import { translateHealthCheck } from "./traefik-check.ts";
import {
	isFalse,
	type Options,
	parsePort,
	type Settings,
	splitList,
	type TranslatedCheck,
	type TranslationContext,
} from "./translation.ts";

/** A translated Traefik service, which describes how routers reach the container. */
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
): (reference: string | undefined) => Service {
	const defaultService = { port: defaultPort, options: {}, middlewares: [], warnings: [] };
	const services = new Map(
		[...defined].map(([name, each]) => [name, translateService(name, each, defaultPort, context)]),
	);
	const [onlyService = defaultService] = services.values();

	return (reference) => {
		if (!reference)
			return services.size > 1
				? { ...defaultService, problem: "it does not specify which service it uses" }
				: onlyService;

		const label = reference.split("@", 2).map(displayName).join("@");
		const problem = `the service ${label} is not defined on this container`;
		return services.get(reference.toLowerCase().replace(/@docker$/, "")) ?? { ...defaultService, problem };
	};
}

function translateService(name: string, settings: Settings, defaultPort: number, context: TranslationContext): Service {
	const withServiceName = (text: string) => `service ${displayName(name)}: ${text}`;
	const { problems, warnings } = checkLabels(table.service, settings);
	const port = parsePort(settings.get("loadbalancer.server.port") ?? String(defaultPort));
	const problem = port === undefined ? "loadbalancer.server.port is not a port; use digits only" : problems[0];

	const protocol = settings.get("loadbalancer.server.scheme");
	const weight = settings.get("loadbalancer.server.weight");
	const isSticky = [...settings].some(([key, value]) => key.startsWith("loadbalancer.sticky") && !isFalse(value));

	const check = translateHealthCheck(settings, port ?? defaultPort, context);
	const checkWarnings = typeof check === "string" ? [`its health check is not translated, because ${check}`] : [];

	return {
		port: port ?? defaultPort,
		options: {
			...(protocol === undefined ? {} : { protocol }),
			...(weight === undefined ? {} : { weight }),
			...(isSticky ? { sticky: "true" } : {}),
		},
		middlewares: splitList(settings.get("middlewares")),
		check: typeof check === "string" ? undefined : check,
		problem: problem && withServiceName(problem),
		warnings: [...checkWarnings, ...warnings].map(withServiceName),
	};
}
