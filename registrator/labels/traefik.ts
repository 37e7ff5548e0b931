import type { Container } from "../container.ts";
import { tcpPorts } from "../ports.ts";
import { type Settings, translateMiddlewares } from "./traefik-middlewares.ts";
import { parseRule, type RuleMatch } from "./traefik-rule.ts";
import { listOf, type Options, portOf, type TranslatedRoute, type Translation } from "./translation.ts";

/** The usual names of the entry points for ports 80 and 443. Others may be reachable only from a private network. */
const plainEntryPoint = /^(web|http)$/;
const secureEntryPoint = /^(web-?secured?|https)$/;
const routerKeys =
	/^(rule|rulesyntax|entrypoints|middlewares|service|priority|observability\..*|tls|tls\.certresolver|tls\.domains.*)$/;
const protectingOptions = ["allow", "auth", "forward_auth", "use"];

interface Router extends TranslatedRoute {
	readonly name: string;
	readonly matches: readonly RuleMatch[];
	/** Whether it may refuse clients that another router of the container would serve. */
	readonly protects: boolean;
	readonly hasPriority: boolean;
}

/** Translates the HTTP routers of Traefik 2 and 3. */
export function traefikRoutes(container: Container): Translation {
	const labels = new Map(Object.entries(container.labels).map(([name, value]) => [name.toLowerCase(), value.trim()]));
	if (!/^(true|t|1)$/i.test(labels.get("traefik.enable") ?? "true")) return { routes: [], warnings: [] };
	const defined = { services: sections(labels, "services"), middlewares: sections(labels, "middlewares") };
	const defaultPort = tcpPorts(container)[0] ?? 80;
	const routers = [...sections(labels, "routers")].flatMap(
		([name, settings]) => routerOf(name, settings, defined, defaultPort) ?? [],
	);
	const shared = sharedProblem(routers);
	const untranslated = [...labels.keys()].find((name) => /^traefik\.(tcp|udp|(\w+\.)?frontend)\./.test(name));
	return {
		routes: routers
			.filter(({ addresses }) => addresses.length > 0)
			.map((router) => ({ ...router, problem: router.problem ?? shared })),
		warnings: [
			...routers.flatMap(({ addresses, problem }) => (addresses.length === 0 ? (problem ?? []) : [])),
			...(untranslated === undefined ? [] : [`${untranslated} is not translated; set SERVICE_<port>_ROUTE instead`]),
		],
	};
}

/** Groups the labels `traefik.http.KIND.NAME.KEY` by name, in the order of the names. */
function sections(labels: Settings, kind: string): ReadonlyMap<string, Settings> {
	const found = new Map<string, Map<string, string>>();
	for (const label of [...labels.keys()].sort()) {
		const [, own, name = "", key = ""] = /^traefik\.http\.(\w+)\.([^.]+)\.(.+)$/s.exec(label) ?? [];
		if (own === kind) found.set(name, (found.get(name) ?? new Map<string, string>()).set(key, labels.get(label) ?? ""));
	}
	return found;
}

/** Returns undefined for a router that only redirects to HTTPS, because every HTTPS route does that. */
function routerOf(
	name: string,
	settings: Settings,
	defined: Readonly<Record<"services" | "middlewares", ReadonlyMap<string, Settings>>>,
	defaultPort: number,
): Router | undefined {
	const rule = parseRule(settings.get("rule") ?? "");
	const { matches } = rule;
	const middlewares = translateMiddlewares(listOf(settings.get("middlewares")), defined.middlewares, matches);
	const entryPoints = listOf(settings.get("entrypoints")?.toLowerCase());
	const isSecure =
		[...settings].some(([key, value]) => (key === "tls" ? value.toLowerCase() !== "false" : key.startsWith("tls."))) ||
		entryPoints.some((each) => secureEntryPoint.test(each));
	if (middlewares.redirectsToHttps && !isSecure && entryPoints.length > 0) return undefined;
	const scheme = isSecure || middlewares.redirectsToHttps ? "" : "http://";
	const service = serviceOf(settings.get("service"), defined.services, defaultPort);
	const unknownKey = [...settings.keys()].find((key) => !routerKeys.test(key));
	const unknownEntryPoint = entryPoints.find((each) => !plainEntryPoint.test(each) && !secureEntryPoint.test(each));
	const reason = [
		!settings.has("rule") && "it has no rule",
		rule.problem && `its rule cannot be translated: ${rule.problem}`,
		unknownKey && `${unknownKey} cannot be translated`,
		unknownEntryPoint && `the entry point ${unknownEntryPoint} may be private; use web or websecure`,
		service.problem,
	].find((text) => typeof text === "string");
	const options = { ...service.options, ...middlewares.options };
	return {
		name,
		matches,
		port: service.port,
		addresses: matches.flatMap(({ host, path }) => (host === undefined ? [] : `${scheme}${host}${path}`)),
		options,
		problem: reason === undefined ? undefined : `Traefik router ${name}: ${reason}`,
		protects: unknownKey !== undefined || protectingOptions.some((key) => key in options),
		hasPriority: settings.has("priority"),
	};
}

function serviceOf(
	given: string | undefined,
	services: ReadonlyMap<string, Settings>,
	defaultPort: number,
): { readonly port: number; readonly options: Options; readonly problem?: string } {
	const refused = (problem: string) => ({ port: defaultPort, options: {}, problem });
	if (given === undefined && services.size > 1) return refused("it does not say which of the services it uses");
	const [only = new Map<string, string>()] = services.values();
	const settings = given === undefined ? only : services.get(given.toLowerCase().replace(/@docker$/, ""));
	if (settings === undefined) return refused(`the service ${given} is not defined on this container`);
	const other = [...settings.keys()].find((key) => !key.startsWith("loadbalancer.") || key.endsWith(".server.url"));
	if (other !== undefined) return refused(`${other} of its service cannot be translated`);
	const text = settings.get("loadbalancer.server.port") ?? String(defaultPort);
	const port = portOf(text);
	if (port === undefined) return refused(`"${text}" is not a port`);
	const protocol = settings.get("loadbalancer.server.scheme");
	const isSticky = [...settings].some(([key, value]) => key.startsWith("loadbalancer.sticky") && value !== "false");
	return {
		port,
		options: { ...(protocol === undefined ? {} : { protocol }), ...(isSticky ? { sticky: "true" } : {}) },
	};
}

/** Returns a problem for all routers of a container if one of them could serve requests that another one protects in Traefik. */
function sharedProblem(routers: readonly Router[]): string | undefined {
	for (const router of routers.filter(({ protects }) => protects)) {
		if (router.problem !== undefined) return router.problem;
		for (const other of routers) {
			if (other === router || protectionOf(other) === protectionOf(router)) continue;
			for (const { host, path } of router.matches) {
				const paths = other.matches.filter((match) => match.host === host).map((match) => match.path);
				if ((router.hasPriority || other.hasPriority) && paths.some((each) => each.startsWith(path))) {
					return `Traefik routers ${router.name} and ${other.name}: priority cannot be translated; the longest path wins`;
				}
				// Traefik's /admin also matches /admin.php, which a route does not.
				if (!path.endsWith("/") && paths.some((each) => each.length < path.length && path.startsWith(each))) {
					return `Traefik router ${router.name}: a route would not protect ${path}.php or ${path}2; if that is fine, write PathPrefix(\`${path}/\`)`;
				}
			}
		}
	}
	return undefined;
}

function protectionOf({ options }: Router): string {
	return JSON.stringify(protectingOptions.map((key) => options[key]));
}
