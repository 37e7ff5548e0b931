import { notEnabledMetaKey } from "../../protocol/routes/translated-routers.ts";
import { type Container, findNetwork } from "../docker/container.ts";
import { tcpPorts } from "../docker/ports.ts";
import { checkLabels, displayName, findRow } from "./rows.ts";
import { table } from "./table.ts";
import { isTraefik } from "./traefik-labels.ts";
import { buildRouterRoutes, resolveRouterConflicts } from "./traefik-priorities.ts";
import { type TranslatedRouter, translateRouter } from "./traefik-router.ts";
import { anyHost } from "./traefik-rule.ts";
import { translateServices } from "./traefik-service.ts";
import {
	isFalse,
	isTrue,
	type Settings,
	type TranslatedRoute,
	type Translation,
	type TranslationContext,
} from "./translation.ts";

/** These limit the work of comparing the routers of a container, because every router is compared with every other. */
const routersMax = 100;
const matchesMax = 1_000;

const sectionLabelPattern = /^http\.(routers|services|middlewares)\.([^.]+)\.(.+)$/s;
const entryPointNote =
	"Traefik's own configuration is not read; if a middleware on its entry point protected this container, set an option such as SERVICE_ROUTE_AUTH";

/**
 * Translates the labels of Traefik 2 and 3 into routes. Each router is first translated on its own, and conflicts
 * between the routers are then resolved.
 */
export function traefikRoutes(container: Container, context: TranslationContext): Translation {
	const untrimmedLabels = readTraefikLabels(container);
	const labels = normalizeLabels(untrimmedLabels);

	const enable = labels.get("enable");
	// The routers from Traefik's configuration files that lead to this container, in the form of labels.
	const imported = context.traefik?.routers.get(container.name) ?? new Map<string, string>();
	if (labels.size === 0 && imported.size === 0) return { routes: [] };

	const defaultPort = tcpPorts(container)[0] ?? 80;
	const failWith = (problem: string) => ({
		routes: [{ port: defaultPort, addresses: [], options: {}, problem, warnings: [] }],
	});
	if (enable !== undefined && !isTrue(enable)) return failWith("traefik.enable must be true or false, without quotes");

	const generalLabels = [...labels].filter(([key]) => !sectionLabelPattern.test(key));
	const generalWarnings = checkLabels(table.container, generalLabels).warnings.map((text) => `traefik.${text}`);
	const labelRouters = withDefaultRule(labels, container, context);
	if (typeof labelRouters === "string") return failWith(labelRouters);
	const fileRouters = groupSections(imported, "routers");

	// Skip Traefik's own routers. As routes, they would be reported as down once Traefik has been stopped.
	const traefikOwnRouters = [...labelRouters].filter(([, settings]) => belongsToTraefik(container, settings));
	const notes = traefikOwnRouters.map(
		([name]) => `Traefik router ${displayName(name)} is left out, because it belongs to Traefik itself`,
	);
	for (const [name] of traefikOwnRouters) labelRouters.delete(name);
	if (notes.length > 0 && labelRouters.size + fileRouters.size === 0) return { routes: [], notes };

	if (labelRouters.size + fileRouters.size > routersMax)
		return failWith(`it has more than ${routersMax} Traefik routers`);
	if (labelRouters.size + fileRouters.size === 0) {
		const problem = generalWarnings[0] ?? findMissingRouterProblem(labels);
		return problem === undefined ? { routes: [] } : failWith(problem);
	}

	const findService = translateServices(groupSections(labels, "services"), defaultPort, context);
	const middlewares = groupSections(labels, "middlewares");
	const findStrayProblem = createStrayLabelLookup(labels, labelRouters);
	const { neighbours, traefik } = context;
	const routerContext = { neighbours, entryPointAliases: traefik?.entryPoints, isV3: traefik?.isV3 ?? false };
	const translated = [...labelRouters].map(([name, settings]) => {
		// Use the untrimmed rule, because its length is Traefik's default priority.
		const ruleBytes = Buffer.byteLength(
			untrimmedLabels.get(`http.routers.${name}.rule`) || (settings.get("rule") ?? ""),
		);
		const routerLabels = {
			name: formatRouterName(name),
			settings,
			ruleBytes,
			strayLabelProblem: findStrayProblem(name),
		};
		return translateRouter(routerLabels, findService(settings.get("service")), middlewares, routerContext);
	});

	const findFileService = translateServices(groupSections(imported, "services"), defaultPort, context);
	for (const [name, settings] of fileRouters) {
		const ruleBytes = Buffer.byteLength(settings.get("rule") ?? "");
		const routerLabels = {
			name: `${formatRouterName(name)}.file`,
			settings,
			ruleBytes,
			strayLabelProblem: undefined,
		};
		const reference = settings.get("service");
		const service = reference?.endsWith("@docker")
			? findService(reference.replace(/@docker$/, ""))
			: findFileService(reference);
		translated.push(translateRouter(routerLabels, service, groupSections(imported, "middlewares"), routerContext));
	}
	if (translated.flatMap(({ matches }) => matches).length > matchesMax) {
		return failWith(`its Traefik rules have more than ${matchesMax} addresses`);
	}

	const network = resolveNetwork(container, labels.get("docker.network"), context);
	const translation = buildTranslation(resolveRouterConflicts(translated), [...generalWarnings, ...network.warnings]);
	return {
		...translation,
		notes: [...notes, ...(translation.notes ?? [])],
		network: network.name,
		meta: enable === undefined && labelRouters.size > 0 ? { [notEnabledMetaKey]: "true" } : {},
	};
}

/** Returns the `traefik.*` labels, keyed by the rest of their names in lower case. */
function readTraefikLabels(container: Container): Settings {
	return new Map(
		Object.entries(container.labels).flatMap(([name, value]) => {
			const key = /^traefik\.(.*)$/s.exec(name.trim().toLowerCase())?.[1];
			return key === undefined ? [] : [[key, value] as const];
		}),
	);
}

/** Trims the values and sorts the labels by key. Returns no labels if `traefik.enable` is false. */
function normalizeLabels(labels: Settings): Settings {
	const isDisabled = isFalse(labels.get("enable")?.trim().replaceAll(/["']/g, ""));
	if (isDisabled) return new Map<string, string>();

	return new Map([...labels].map(([key, value]) => [key, value.trim()] as const).sort(byKey));
}

/**
 * Returns the problem of a container that has no router. Having no router is not a mistake if the container is enabled
 * only to define middlewares for other containers.
 */
function findMissingRouterProblem(labels: Settings): string | undefined {
	const isMeantToBeServed =
		groupSections(labels, "services").size > 0 ||
		(labels.has("enable") && groupSections(labels, "middlewares").size === 0);
	if (!isMeantToBeServed) return undefined;

	return "it has no Traefik rule, and Traefik's default rule is not known; add a router, or remove traefik.enable";
}

/** Returns a router's name for messages, with square brackets replaced by hyphens. */
function formatRouterName(name: string): string {
	return displayName(name).replaceAll(/[[\]]/g, "-");
}

/**
 * Returns whether a router goes away with Traefik: it leads to an internal service such as the dashboard, or it is
 * defined on the Traefik container whose ports the balancer takes over.
 */
function belongsToTraefik(container: Container, router: Settings): boolean {
	if (/^(?!noop@).*@internal$/.test(router.get("service") ?? "")) return true;

	const hasWebPort = Object.values(container.bindings)
		.flat()
		.some(({ hostPort }) => hostPort === 80 || hostPort === 443);
	return isTraefik(container) && (hasWebPort || container.networkMode === "host");
}

/**
 * Returns the routers, with the default rule applied to those that have no rule, or the reason why the default rule
 * failed. A container that defines no router gets one only if it has `traefik.enable`.
 */
function withDefaultRule(labels: Settings, container: Container, { traefik }: TranslationContext) {
	const routers = new Map(groupSections(labels, "routers"));
	const needsRouter =
		routers.size === 0 && labels.has("enable") && ![...labels.keys()].some((key) => /^(?:tcp|udp)\./.test(key));
	const withoutRule = [...routers].filter(([, settings]) => !settings.get("rule"));

	const result = needsRouter || withoutRule.length > 0 ? traefik?.defaultRule?.(container) : undefined;
	if (result === undefined) return routers;
	if ("problem" in result) return result.problem;

	if (needsRouter) withoutRule.push([result.router, new Map()]);
	for (const [name, settings] of withoutRule) routers.set(name, new Map([...settings, ["rule", result.rule]]));
	return routers;
}

/** Combines the translated routers of a container into its routes, checks and warnings. */
function buildTranslation(routers: readonly TranslatedRouter[], generalWarnings: readonly string[]): Translation {
	const served = routers.flatMap((router) => buildRouterRoutes(router, routers));
	const withoutRoute = routers.filter(({ matches }) => !matches.some(({ isClaimed }) => isClaimed));
	const problems = withoutRoute.flatMap(({ problem }) => problem ?? []);

	const routes: TranslatedRoute[] = [...served];
	// Report the problems of routers that have no route. A problem without an address disables all routes of its
	// instance, so they are reported as a problem only if nothing is served, and otherwise as warnings.
	if (served.length === 0) {
		const problem =
			problems.join("; ") ||
			"its Traefik routers only redirect to HTTPS, which every HTTPS route already does; remove them";
		routes.push({
			port: routers[0]?.port ?? 80,
			addresses: [],
			options: {},
			problem,
			warnings: [],
		});
	}

	const [first] = routes as [TranslatedRoute];
	const unroutedWarnings = withoutRoute.flatMap(({ problem, warnings }) => (problem === undefined ? warnings : []));

	const checks = new Map(routers.flatMap(({ port, check }) => (check === undefined ? [] : [[port, check] as const])));
	const unusedCheckWarnings = findUnusedCheckWarnings(routers, checks);

	// Warnings that belong to no particular route are attached to the first one.
	routes[0] = {
		...first,
		warnings: [
			...(served.length > 0 ? problems : []),
			...first.warnings,
			...unroutedWarnings,
			...unusedCheckWarnings,
			...generalWarnings,
		],
	};

	const servesWithoutProtection = (router: TranslatedRouter) =>
		router.protections.length === 0 && !withoutRoute.includes(router);
	return {
		routes,
		checks,
		routers: selectRoutersToPublish(routers, new Set(routes.map(({ port }) => port)), first.port),
		notes: routers.some(servesWithoutProtection) ? [entryPointNote] : [],
	};
}

/** A port can have only one check. Returns a warning for each router whose check differs from that of its port. */
function findUnusedCheckWarnings(
	routers: readonly TranslatedRouter[],
	checksByPort: ReadonlyMap<number, TranslatedRouter["check"]>,
): readonly string[] {
	const hasUnusedCheck = ({ port, check }: TranslatedRouter) =>
		check !== undefined && JSON.stringify(check) !== JSON.stringify(checksByPort.get(port));
	return routers
		.filter(hasUnusedCheck)
		.map(
			({ name }) =>
				`Traefik router ${name}: its health check is not translated, because its port already has a different check`,
		);
}

/**
 * Selects the routers that balancers compare with those of other containers. Only routers that serve or protect
 * something matter. Only routed ports get Meta, so a router on any other port is published under `fallbackPort`.
 */
function selectRoutersToPublish(
	routers: readonly TranslatedRouter[],
	routedPorts: ReadonlySet<number>,
	fallbackPort: number,
): readonly TranslatedRouter[] {
	return routers.flatMap((router) => {
		const matches = router.matches.filter(({ host }) => !router.isLocal || host !== anyHost);
		const isRelevant = router.protections.length > 0 || matches.some(({ isClaimed }) => isClaimed);
		const port = routedPorts.has(router.port) ? router.port : fallbackPort;
		return isRelevant && matches.length > 0 ? [{ ...router, matches, port }] : [];
	});
}

function byKey([a]: readonly [string, string], [b]: readonly [string, string]): number {
	return a < b ? -1 : 1;
}

/** Groups the labels `traefik.http.KIND.NAME.KEY` by name. */
function groupSections(labels: Settings, kind: string): ReadonlyMap<string, Settings> {
	const found = new Map<string, Map<string, string>>();
	for (const [label, value] of labels) {
		const [, labelKind, name = "", key = ""] = sectionLabelPattern.exec(label) ?? [];
		if (labelKind === kind) found.set(name, (found.get(name) ?? new Map<string, string>()).set(key, value));
	}
	return found;
}

/**
 * Finds misspelt labels such as `traefik.http.router.a.middlewares`, and returns a function that looks up the resulting
 * problem for a router.
 */
function createStrayLabelLookup(
	labels: Settings,
	routers: ReadonlyMap<string, Settings>,
): (router: string) => string | undefined {
	// The key is the router that a label mentions. Under the key undefined, a problem applies to all routers.
	const problems = new Map<string | undefined, string>();
	for (const label of labels.keys()) {
		const [, kind, , key = label] = sectionLabelPattern.exec(label) ?? [];
		if (kind === "routers" || kind === "middlewares" || !/router|middleware/.test(key)) continue;
		if (findRow(kind === "services" ? table.service : table.container, key) !== undefined) continue;

		const router = kind === undefined ? label.split(".").find((part) => routers.has(part)) : undefined;
		problems.set(router, `traefik.${displayName(label)} is not known, and may have been meant to protect this router`);
	}

	return (router) => problems.get(router) ?? problems.get(undefined);
}

/** Resolves the network in `traefik.docker.network`, even if the label omits the Compose project's prefix. */
function resolveNetwork(container: Container, reference: string | undefined, context: TranslationContext) {
	const { addresses, addresses6, networkMode } = container;
	if (!reference) return { name: undefined, warnings: [] };
	// Skip the lookup if the container uses another container's networks, which are unknown here, or the host's network.
	if (/^(host$|container:)/.test(networkMode)) return { name: reference, warnings: [] };

	const networks = Object.keys({ ...addresses, ...addresses6 });
	const name = findNetwork(container, reference);
	const warning = `traefik.docker.network: the container is not in the network ${JSON.stringify(reference.slice(0, 100))}; its networks: ${networks.join(", ")}`;
	return { name, warnings: name === undefined && context.internal ? [warning] : [] };
}
