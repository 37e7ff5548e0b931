import { orderMarks } from "../../protocol/routes/translated-routers.ts";
import { checkLabels, displayName, findRow, type MiddlewareLabel } from "./rows.ts";
import { table } from "./table.ts";
import { davTarget, isDavDiscovery } from "./traefik-redirects.ts";
import { type Options, type Settings, splitList } from "./translation.ts";

/** The combined result of translating all middlewares of a router. */
export interface Middlewares {
	readonly options: Options;
	readonly redirectsToHttps: boolean;
	readonly problem: string | undefined;
	readonly warnings: readonly string[];
}

/** Limits how many middlewares a router can use, because chains can contain themselves. */
const middlewaresMax = 100;

/** Consul's limit for a Meta value. */
const valueBytesMax = 512;
/** Matches the request header options whose values are known not to be secrets, so that they can be stored in Meta. */
const publicRequestHeaderPattern =
	/^request_header_(?:host|x_(?:forwarded_(?:proto|scheme|ssl|host|port|prefix)|script_name|scheme))$/;
const middlewareNamePattern = /^\w[\w.-]*$/;
/** Matches the middleware types that restrict access, such as basicauth, ipallowlist and redirectscheme. */
const restrictingKindPattern = /auth$|list$|scheme$/;

type Context = Omit<MiddlewareLabel, "key" | "value">;
type Outcome = { readonly options: Options; readonly warnings: readonly string[] } | { readonly problem: string };

/**
 * Returns the name of the option set for a middleware such as `lan@file`. `default` is renamed, because a set with that
 * name would apply to all routes.
 */
export function middlewareSetName(reference: string): string {
	return reference.replace(/@.*/s, "").replace(/^default$/, "traefik-default");
}

/** Returns the name of the option set for TLS options such as `modern@file`. */
export function tlsSetName(reference: string): string {
	return `tls-${displayName(reference.replace(/@.*/s, ""))}`;
}

/**
 * Translates the middlewares of a router into route options. A middleware that cannot be expressed as options is listed
 * by name in the option `use`. The route then stays disabled until an option set (named options in the KV store) or a
 * partial (a piece of HAProxy configuration) with that name exists.
 */
export function translateMiddlewares(
	names: readonly string[],
	defined: ReadonlyMap<string, Settings>,
	router: Omit<Context, "middleware" | "settings">,
): Middlewares {
	let options: Options = {};
	let redirectsToHttps = false;
	// The option sets and partials that stand in for middlewares which cannot be translated.
	const use = new Set<string>();
	// The same names, together with marks for forward auth and for a path change, in the order in which they apply.
	const order = new Set<string>();
	const warnings: string[] = [];
	/** The last middleware so far that changes the path. */
	let pathChange: Settings | undefined;

	const findMiddleware = (key: string) => defined.get(key) ?? unlessBasicAuth(router.neighbours?.middleware(key));
	const members = expandChains(names, findMiddleware);
	for (const { name, settings } of members ?? []) {
		if (!middlewareNamePattern.test(name)) {
			const problem = "a middleware name is not valid; separate names with commas, without quotes";
			return { options: {}, redirectsToHttps, problem, warnings: [] };
		}

		const outcome = settings && checkFitsMeta(translateMiddleware({ ...router, middleware: name, settings }), options);
		if (outcome === undefined || "problem" in outcome) {
			use.add(middlewareSetName(name));
			order.add(middlewareSetName(name));
			if (outcome)
				warnings.push(
					`middleware ${name}: ${outcome.problem}; replace it with an option set or partial named ${middlewareSetName(name)}`,
				);
			continue;
		}

		const { https_only: httpsOnly, ...addedOptions } = outcome.options;
		redirectsToHttps ||= httpsOnly !== undefined;
		options = { ...options, ...addedOptions };

		const isForwardAuth = "forward_auth" in addedOptions;
		if (isForwardAuth) order.add(orderMarks.login);
		if (changesPath(addedOptions)) {
			order.add(orderMarks.path);
			pathChange = settings;
		}

		if (pathChange !== undefined && isForwardAuth) {
			// In Traefik, the forward auth service saw the path after an earlier middleware had changed it, and its rules
			// depend on that. A stripped prefix can be reproduced with `without`, but an added prefix cannot.
			const prefixes = strippedPrefixes(pathChange);
			if (pathChange.has("addprefix.prefix")) {
				const problem = `the forward auth middleware ${name} must see the path after addPrefix; move it before addPrefix, and adapt the auth service's rules`;
				return { options, redirectsToHttps, problem, warnings };
			}
			if (prefixes.length > 0)
				options = { ...options, forward_auth: `${addedOptions["forward_auth"]} without ${prefixes}` };
		}
		warnings.push(...outcome.warnings.map((text) => `middleware ${name}: ${text}`));
	}

	// The order matters only if option sets are combined with forward auth or a path change from the labels.
	const orderText = [...order].join();
	const needsOrder = use.size > 0 && order.size > use.size;
	if (needsOrder && orderText.length <= valueBytesMax) options = { ...options, order: orderText };

	return {
		options: use.size === 0 ? options : { ...options, use: [...use].join(",") },
		redirectsToHttps,
		problem:
			members === undefined ? `it has more than ${middlewaresMax} middlewares, or a chain contains itself` : undefined,
		warnings,
	};
}

/** Returns the prefixes that a stripPrefix middleware removes, without trailing slashes. */
function strippedPrefixes(settings: Settings): readonly string[] {
	return splitList(settings.get("stripprefix.prefixes"))
		.map((prefix) => prefix.replace(/\/$/, ""))
		.filter((prefix) => prefix !== "");
}

/**
 * Returns the settings of another container's middleware, or undefined if it uses basic auth. Such a middleware is then
 * referenced as an option set, which `disco routes import traefik` writes when it imports the users.
 */
function unlessBasicAuth(settings: Settings | undefined): Settings | undefined {
	return [...(settings?.keys() ?? [])].some((key) => key.startsWith("basicauth")) ? undefined : settings;
}

/**
 * Replaces each chain with its members. `settings` is undefined for a middleware that is defined elsewhere. Returns
 * undefined if there are too many middlewares.
 */
function expandChains(names: readonly string[], find: (key: string) => Settings | undefined) {
	const members = new Map<string, { readonly name: string; readonly settings: Settings | undefined }>();
	let pending = names;

	for (let count = 0; pending.length > 0; count++) {
		if (count + pending.length > middlewaresMax) return undefined;

		const [reference = "", ...laterReferences] = pending;
		const key = reference.toLowerCase().replace(/@docker$/, "");
		const settings = find(key);
		const chain = settings?.size === 1 ? settings.get("chain.middlewares") : undefined;
		pending = [...splitList(chain), ...laterReferences];
		if (chain === undefined) members.set(key, { name: reference.replace(/@.*/, ""), settings });
	}

	return [...members.values()];
}

/** Translates one middleware, whether it was defined in labels or in a file. */
export function translateMiddleware(context: Context): Outcome {
	const { settings } = context;
	const kinds = new Set([...settings.keys()].map((key) => key.replace(/\..*/s, "")));
	const [kind] = kinds;
	if (kind === undefined) return { problem: "it is empty" };

	if (kinds.size === 1 && isDavDiscovery(settings, kind)) return translateDavDiscovery(context, kind);

	const { problems, warnings } = checkLabels(table.middleware, settings);
	if (problems[0] !== undefined) return { problem: problems[0] };
	if (kinds.size > 1) return { problem: `it combines several middleware types (${[...kinds].join(", ")})` };
	if (kind === "chain")
		return {
			options: { use: splitList(settings.get("chain.middlewares")).map(middlewareSetName).join(",") },
			warnings,
		};

	const options: Record<string, string> = {};
	for (const [key, value] of settings) {
		const translate = findRow(table.middleware, key)?.options ?? (() => ({}));
		const outcome = translate({ ...context, key, value });
		if (outcome === undefined) return { problem: `${displayName(key)} cannot be translated with this value` };
		Object.assign(options, outcome);
	}

	// A middleware that restricts access, such as basicauth or ipallowlist, must not silently translate to nothing.
	if (Object.keys(options).length === 0 && restrictingKindPattern.test(kind))
		return { problem: `its ${kind} is incomplete` };

	const reliesOnDefaultBurst = Number(settings.get("ratelimit.average")) > 1 && !settings.has("ratelimit.burst");
	if (reliesOnDefaultBurst)
		return {
			options,
			warnings: [
				...warnings,
				"a client may send all ratelimit.average requests in one burst, whereas Traefik's default burst is 1; set ratelimit.burst",
			],
		};
	return { options, warnings };
}

/** Translates a middleware that applies only to the well-known CalDAV and CardDAV addresses. */
function translateDavDiscovery({ settings, isSecure, paths }: Context, kind: string): Outcome {
	const servesWholeHostWithHttps = isSecure && paths?.every((path) => path === "");
	const target = servesWholeHostWithHttps ? davTarget(settings) : undefined;
	if (target !== undefined) return { options: { dav_target: target }, warnings: [] };

	return {
		options: {},
		warnings: [`${kind} is not translated: the container itself serves /.well-known/caldav and carddav`],
	};
}

/**
 * Returns a problem instead of the outcome if its options cannot be stored in Meta together with `previous`, the
 * options of the earlier middlewares.
 */
function checkFitsMeta(outcome: Outcome, previous: Options): Outcome {
	if ("problem" in outcome) return outcome;
	const { options } = outcome;
	if (changesPath(options) && changesPath(previous)) return { problem: "an earlier middleware changes the path, too" };

	for (const [key, value] of Object.entries(options)) {
		const label = `ROUTE_${key.toUpperCase()}`;
		// Two rate limits cannot be merged, even if they are equal, because both would apply.
		if (key in previous && (previous[key] !== value || key === "limit"))
			return { problem: `an earlier middleware sets ${label}, too` };

		const mayBeSecret = key.startsWith("request_header_") && value !== "" && !publicRequestHeaderPattern.test(key);
		if (mayBeSecret || Buffer.byteLength(value) > valueBytesMax) {
			return {
				problem: `${label} ${mayBeSecret ? "may be a secret" : "is too long for Meta"}, so it needs "disco routes import traefik"`,
			};
		}
	}
	return outcome;
}

function changesPath(options: Options): boolean {
	return "rewrite" in options || "strip" in options;
}
