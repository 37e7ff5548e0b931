import { parseSet } from "../../../../balancer/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { problemText } from "../../../../protocol/routes/meta-keys.ts";
import {
	displayName,
	type Neighbours,
	type Options,
	parseTraefikSettings,
	splitList,
	tlsSetName,
	translateMiddleware,
} from "../../../../registrator/importers/index.ts";
import { redirectsAllHosts } from "./catch-all.ts";
import { ciphersVariable } from "./ciphers.ts";
import { type ContainerRouter, routersVariable } from "./container-routers.ts";
import { surveyContainers } from "./containers.ts";
import { entryPointOptions } from "./entry-points.ts";
import { findUnregisteredAuthServices } from "./forward-auth.ts";
import { collectMiddlewares, type Middleware, type Provider } from "./middlewares.ts";
import { type ExternalService, translateFileRouters } from "./routers.ts";
import type { TraefikSetup } from "./setup.ts";
import { translateTlsOptions } from "./tls-options.ts";
import { type ReadFile, readBasicAuthUsers } from "./users.ts";
import { balancerVariables } from "./variables.ts";

/**
 * The names of the option sets that apply to all routes, through the `use` line of the `default` set. Each part of
 * Traefik's configuration has its own set, so that files can be imported one at a time without overwriting each other.
 */
const sharedSetNames = {
	entryPoints: "traefik-entry-points",
	redirect: "traefik-catch-all",
	tls: tlsSetName("default"),
};
const setNamePattern = /^\w[\w.-]{0,63}$/;

export interface PlannedSet {
	readonly options: Options;
	readonly provider: Provider;
	/**
	 * True for an empty placeholder. It must not overwrite a stored set, because a file that was imported earlier may
	 * have defined that set.
	 */
	readonly isAssumed?: true;
}

/** Everything that an import would create, before it is compared with the keys in the KV store. */
export interface Plan {
	readonly sets: ReadonlyMap<string, PlannedSet>;
	/** The names of the sets to add to the `use` line of the `default` set. */
	readonly defaults: readonly string[];
	/** The sets that routes refer to but that none of the given files defines. */
	readonly missing: readonly string[];
	/** The user lists for basic authentication, by name. The text is empty if a list could not be translated. */
	readonly users: ReadonlyMap<string, { readonly text: string; readonly provider: Provider }>;
	readonly services: readonly ExternalService[];
	/** The routers that point at containers. They take effect through `DISCO_TRAEFIK_ROUTERS`. */
	readonly containerRouters: readonly ContainerRouter[];
	/** The forward auth services that are registered through `DISCO_TRAEFIK_LOGINS`. */
	readonly logins: readonly string[];
	/** The environment variables that the balancer needs, as `NAME=value`. */
	readonly variables: readonly string[];
	/** Messages about the settings that were not translated. */
	readonly leftOut: readonly string[];
}

/** Translates a Traefik setup into an import plan. `readFile` is only used for files that list users. */
export async function planImport(setup: TraefikSetup, readFile: ReadFile): Promise<Plan> {
	const leftOut = [...setup.leftOut];
	const middlewares = collectMiddlewares(setup);
	const { services, containerRouters } = translateFileRouters(setup, middlewares, leftOut);

	const environment = {
		...(setup.settings && balancerVariables(setup.settings, setup, leftOut)),
		...(containerRouters.length > 0 && { DISCO_LABELS: "traefik" }),
		DISCO_TRAEFIK_ROUTERS: routersVariable(containerRouters, middlewares),
	};
	const survey = surveyContainers(setup.containers, parseTraefikSettings(environment));

	const sets = buildSharedSets(setup, middlewares, leftOut);
	const defaults = Object.values(sharedSetNames).filter((name) => sets.has(name));
	rejectReservedNames(sets, middlewares);

	// Create a set for each middleware that disappears with Traefik, or that a route or another set refers to.
	const neededSets = new Set([
		...listTraefikOwnedMiddlewares(middlewares),
		...survey.sets,
		...[...sets.values()].flatMap(({ options }) => splitList(options["use"])),
		...services.flatMap(listSetsUsedByService),
	]);
	const userLists = new Set(survey.users);

	// The loop also visits the names that it adds, so the members of a middleware chain are included too.
	for (const name of neededSets) {
		const middleware = middlewares.get(name);
		if (middleware === undefined) continue;

		const options = translateMiddlewareToSet(middleware, survey.neighbours);
		sets.set(name, { options, provider: middleware.provider });
		for (const member of splitList(options["use"])) neededSets.add(member);
		if (options["auth"] !== undefined) userLists.add(options["auth"]);
	}

	// A route may refer to the TLS options `default` although no file defines them. Traefik then uses its built-in
	// defaults, so an empty set stands in for them.
	if (neededSets.has(sharedSetNames.tls) && !sets.has(sharedSetNames.tls) && setup.hasDynamic)
		sets.set(sharedSetNames.tls, { options: {}, provider: "file", isAssumed: true });

	removeSetsWithInvalidNames(sets, leftOut);

	const users = new Map<string, { text: string; provider: Provider }>();
	for (const middleware of middlewares.values()) {
		const { name, conflict, provider } = middleware;
		if (!userLists.has(name) || !setNamePattern.test(name)) continue;
		if (conflict !== undefined) leftOut.push(`users of ${name}: ${conflict}`);
		const text = conflict === undefined ? await readBasicAuthUsers(middleware, readFile, leftOut) : "";
		users.set(name, { text, provider });
	}

	const authServices = findUnregisteredAuthServices(middlewares.values(), setup, survey.neighbours);
	const variables = formatAssignments({
		...environment,
		DISCO_TRAEFIK_LOGINS: [...authServices].map((pair) => pair.join("=")).join(),
		DISCO_TLS_CIPHERS: ciphersVariable(setup),
	});

	if (setup.traefik !== undefined && setup.settings === undefined)
		leftOut.push(
			"Traefik's static configuration was not provided; import it too, because its entry points may protect all routes",
		);

	return {
		sets,
		defaults,
		missing: [...neededSets].filter((name) => !sets.has(name)),
		users,
		services,
		containerRouters,
		logins: [...authServices.keys()],
		variables,
		leftOut,
	};
}

/** Fails if a middleware has the name of a set that the import creates for other settings. */
function rejectReservedNames(
	sharedSets: ReadonlyMap<string, PlannedSet>,
	middlewares: ReadonlyMap<string, Middleware>,
): void {
	const clashingName = [...sharedSets.keys()].find((name) => middlewares.has(name));
	if (clashingName !== undefined)
		throw new DiscoError(
			"IMPORT_INVALID",
			`cannot import the middleware ${clashingName}, because the import reserves the name ${clashingName} for an option set; rename the middleware`,
		);
}

function listTraefikOwnedMiddlewares(middlewares: ReadonlyMap<string, Middleware>): readonly string[] {
	return [...middlewares].filter(([, { isOwnedByTraefik }]) => isOwnedByTraefik).map(([name]) => name);
}

function listSetsUsedByService({ meta }: ExternalService): readonly string[] {
	return Object.entries(meta).flatMap(([key, value]) => (key.endsWith("_use") ? splitList(value) : []));
}

/** Deletes the sets whose names the balancer would reject, and adds a message for each to `leftOut`. */
function removeSetsWithInvalidNames(sets: Map<string, PlannedSet>, leftOut: string[]): void {
	const invalidNames = [...sets.keys()].filter((name) => !setNamePattern.test(name));
	for (const name of invalidNames) {
		sets.delete(name);
		leftOut.push(
			`${displayName(name)}: a set name must consist of at most 64 letters, digits, dots, underscores and hyphens`,
		);
	}
}

/** Formats environment variables as `NAME=value`, and omits those without a value. */
function formatAssignments(variables: Readonly<Record<string, string | undefined>>): readonly string[] {
	return Object.entries(variables)
		.filter(([, value]) => value !== undefined && value !== "")
		.map(([name, value]) => `${name}=${value}`);
}

/**
 * Translates the settings that are not middlewares into option sets: entry points, a catch-all redirect, and TLS
 * options.
 */
function buildSharedSets(
	setup: TraefikSetup,
	middlewares: ReadonlyMap<string, Middleware>,
	leftOut: string[],
): Map<string, PlannedSet> {
	const sets = new Map<string, PlannedSet>();
	const add = (name: string, options: Options) =>
		sets.set(name, { options: validateOptions(options), provider: "file" });

	if (setup.settings !== undefined) add(sharedSetNames.entryPoints, entryPointOptions(setup.settings, setup, leftOut));
	if (redirectsAllHosts(setup, middlewares)) add(sharedSetNames.redirect, { https_only: "true" });
	for (const [name, settings] of setup.tlsOptions)
		add(tlsSetName(name), translateTlsOptions(name, settings, setup, leftOut));
	return sets;
}

function translateMiddlewareToSet({ name, settings, conflict }: Middleware, neighbours: Neighbours): Options {
	if (conflict !== undefined) return { problem: conflict };

	const outcome = translateMiddleware({ middleware: name, settings, isSecure: true, neighbours });
	if ("problem" in outcome) return { problem: problemText(outcome.problem) };
	const warning = problemText(outcome.warnings.join("; "));
	return validateOptions({ ...outcome.options, ...(warning !== "" && { warning }) });
}

/**
 * Returns the options with each value on a single line. If the balancer would reject one of them, returns only the
 * problem.
 */
function validateOptions(options: Options): Options {
	if (options["problem"] !== undefined) return { problem: options["problem"] };

	// Replace line breaks with spaces. Go does the same when it sends a header, so this matches Traefik's behavior.
	const pairs = Object.entries(options).map(([key, value]) => [key, value.replaceAll(/\s/g, " ")] as const);
	const { problem } = parseSet(pairs.map((pair) => pair.join("=")).join("\n"));

	return problem === undefined ? Object.fromEntries(pairs) : { problem: problemText(problem) };
}
