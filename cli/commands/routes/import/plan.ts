import { DiscoError } from "../../../../lib/errors.ts";
import { traefikSettings } from "../../../../registrator/mapping/labels/index.ts";
import { shownName } from "../../../../registrator/mapping/labels/rows.ts";
import { tlsSetNameOf, translateMiddleware } from "../../../../registrator/mapping/labels/traefik-middlewares.ts";
import { listOf, type Neighbours, type Options } from "../../../../registrator/mapping/labels/translation.ts";
import { problemText } from "../../../../registrator/mapping/route-keys.ts";
import { parseSet } from "../../../../template/balancer/index.ts";
import { redirectsAllHosts } from "./catch-all.ts";
import { ciphersVariable } from "./ciphers.ts";
import { type ContainerRouter, routersVariable } from "./container-routers.ts";
import { surveyOf } from "./containers.ts";
import { entryPointOptions } from "./entry-points.ts";
import { unregisteredLogins } from "./logins.ts";
import { type Middleware, middlewaresOf, type Provider } from "./middlewares.ts";
import { type ExternalService, translateFileRouters } from "./routers.ts";
import type { SetUp } from "./set-up.ts";
import { tlsOptionsSet } from "./tls-options.ts";
import { type ReadFile, usersOf } from "./users.ts";
import { balancerVariables } from "./variables.ts";

/** The option sets that `default` uses. Each source has its own set, so that files can be imported one at a time. */
const shared = { entryPoints: "traefik-entry-points", redirect: "traefik-catch-all", tls: tlsSetNameOf("default") };
const validName = /^\w[\w.-]{0,63}$/;

export interface PlannedSet {
	readonly options: Options;
	readonly provider: Provider;
	/** True if this set must not overwrite a stored one, which another file may have defined. */
	readonly isAssumed?: true;
}

/** The result of an import, before it is compared with the agent's keys. */
export interface Plan {
	readonly sets: ReadonlyMap<string, PlannedSet>;
	readonly defaults: readonly string[];
	/** The sets that routes refer to but that none of the given files defines. */
	readonly missing: readonly string[];
	readonly users: ReadonlyMap<string, { readonly text: string; readonly provider: Provider }>;
	readonly services: readonly ExternalService[];
	/** The routers that are attached to containers through `variables`. */
	readonly ofContainers: readonly ContainerRouter[];
	/** The forward auth services that are registered through `variables`. */
	readonly logins: readonly string[];
	readonly variables: readonly string[];
	readonly leftOut: readonly string[];
}

/** Translates a Traefik setup into an import plan. `readFile` is only used for files that list users. */
export async function planOf(setUp: SetUp, readFile: ReadFile): Promise<Plan> {
	const leftOut = [...setUp.leftOut];
	const middlewares = middlewaresOf(setUp);
	const { services, ofContainers } = translateFileRouters(setUp, middlewares, leftOut);

	const environment = {
		...(setUp.settings && balancerVariables(setUp.settings, setUp, leftOut)),
		...(ofContainers.length > 0 && { DISCO_LABELS: "traefik" }),
		DISCO_TRAEFIK_ROUTERS: routersVariable(ofContainers, middlewares),
	};
	const survey = surveyOf(setUp.containers, traefikSettings(environment));

	const sets = sharedSets(setUp, middlewares, leftOut);
	const defaults = Object.values(shared).filter((name) => sets.has(name));
	const taken = [...sets.keys()].find((name) => middlewares.has(name));
	if (taken !== undefined)
		throw new DiscoError(
			"IMPORT_INVALID",
			`the import reserves the name ${taken} for an option set; rename that middleware`,
		);

	const wanted = new Set([
		...[...middlewares].flatMap(([name, { isTraefiks }]) => (isTraefiks ? name : [])),
		...survey.sets,
		...[...sets.values()].flatMap(({ options }) => listOf(options["use"])),
		...services.flatMap(({ meta }) =>
			Object.entries(meta).flatMap(([key, value]) => (key.endsWith("_use") ? listOf(value) : [])),
		),
	]);
	const lists = new Set(survey.users);
	for (const name of wanted) {
		const middleware = middlewares.get(name);
		if (middleware === undefined) continue;
		const options = middlewareSet(middleware, survey.neighbours);
		sets.set(name, { options, provider: middleware.provider });
		for (const member of listOf(options["use"])) wanted.add(member);
		if (options["auth"] !== undefined) lists.add(options["auth"]);
	}

	if (wanted.has(shared.tls) && !sets.has(shared.tls) && setUp.hasDynamic)
		sets.set(shared.tls, { options: {}, provider: "file", isAssumed: true });
	for (const name of [...sets.keys()].filter((each) => !validName.test(each))) {
		sets.delete(name);
		leftOut.push(
			`${shownName(name)}: a set name must consist of at most 64 letters, digits, dots, underscores and hyphens`,
		);
	}

	const users = new Map<string, { text: string; provider: Provider }>();
	for (const middleware of middlewares.values()) {
		const { name, conflict, provider } = middleware;
		if (!lists.has(name) || !validName.test(name)) continue;
		if (conflict !== undefined) leftOut.push(`users of ${name}: ${conflict}`);
		users.set(name, { text: conflict === undefined ? await usersOf(middleware, readFile, leftOut) : "", provider });
	}

	const logins = unregisteredLogins(middlewares.values(), setUp, survey.neighbours);
	const variables = Object.entries({
		...environment,
		DISCO_TRAEFIK_LOGINS: [...logins].map((pair) => pair.join("=")).join(),
		DISCO_TLS_CIPHERS: ciphersVariable(setUp),
	}).flatMap(([name, value]) => (value ? `${name}=${value}` : []));

	if (setUp.traefik !== undefined && setUp.settings === undefined)
		leftOut.push(
			"Traefik's static configuration was not provided; import it too, because its entry points may protect all routes",
		);

	return {
		sets,
		defaults,
		missing: [...wanted].filter((name) => !sets.has(name)),
		users,
		services,
		ofContainers,
		logins: [...logins.keys()],
		variables,
		leftOut,
	};
}

function sharedSets(
	setUp: SetUp,
	middlewares: ReadonlyMap<string, Middleware>,
	leftOut: string[],
): Map<string, PlannedSet> {
	const sets = new Map<string, PlannedSet>();
	const add = (name: string, options: Options) => sets.set(name, { options: checked(options), provider: "file" });

	if (setUp.settings !== undefined) add(shared.entryPoints, entryPointOptions(setUp.settings, setUp, leftOut));
	if (redirectsAllHosts(setUp, middlewares)) add(shared.redirect, { https_only: "true" });
	for (const [name, settings] of setUp.tlsOptions)
		add(tlsSetNameOf(name), tlsOptionsSet(name, settings, setUp, leftOut));
	return sets;
}

function middlewareSet({ name, settings, conflict }: Middleware, neighbours: Neighbours): Options {
	if (conflict !== undefined) return { problem: conflict };

	const outcome = translateMiddleware({ middleware: name, settings, isSecure: true, neighbours });
	if ("problem" in outcome) return { problem: problemText(outcome.problem) };
	const warning = problemText(outcome.warnings.join("; "));
	return checked({ ...outcome.options, ...(warning !== "" && { warning }) });
}

/**
 * Returns the options with each value on a single line. If the balancer would reject one of them, returns only the
 * problem.
 */
function checked(given: Options): Options {
	if (given["problem"] !== undefined) return { problem: given["problem"] };

	// Go also sends a line break in a header as a space.
	const pairs = Object.entries(given).map(([key, value]) => [key, value.replaceAll(/\s/g, " ")] as const);
	const { problem } = parseSet(pairs.map((pair) => pair.join("=")).join("\n"));
	// Leave the forward auth address out of the problem, because it may contain a secret.
	return problem === undefined
		? Object.fromEntries(pairs)
		: { problem: problemText(problem.replace(/^(forward_auth): ".* is not /, "$1 is not ")) };
}
