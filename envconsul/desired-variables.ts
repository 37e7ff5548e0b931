import { errorMessage } from "../lib/errors.ts";
import type { Logger } from "../lib/log/index.ts";
import { childEnvironment } from "../lib/process/environment.ts";
import { readCache } from "./cache.ts";
import type { Config } from "./config.ts";
import { buildVariables, responsesVersion, type Variables } from "./environment.ts";
import type { Session } from "./session.ts";
import type { Source } from "./source.ts";

/** The variables that the command and the file should currently have. */
export interface DesiredVariables {
	/** The child's complete environment. */
	readonly child: Variables;
	/** The variables to write to the file, which exclude disco-env's own environment. */
	readonly forFile: Variables;
	/**
	 * The variables to cache. Undefined if a source has not responded and the cache or the defaults are being used
	 * instead.
	 */
	readonly forCache: Variables | undefined;
	/** Identifies the sources' responses (see `responsesVersion`). */
	readonly version: string;
}

/**
 * Returns the desired variables. Returns undefined until every source has responded, unless a source cannot be read and
 * the cache or the defaults can be used instead.
 */
export type ComputeDesired = (session: Session | undefined, config: Config) => DesiredVariables | undefined;

/**
 * Creates the function that computes the desired variables. `inherited` is the environment that disco-env was started
 * with.
 */
export function createComputeDesired(inherited: Variables, logger: Logger): ComputeDesired {
	/** The cache file's contents, read only when needed and at most once per configuration. */
	let cached: { readonly config: Config; readonly variables: Variables | undefined } | undefined;

	// Returns the variables to use while a source cannot be read, or undefined if the command has to keep waiting.
	const fallbackVariables = (session: Session, config: Config): Variables | undefined => {
		if (cached?.config !== config) cached = { config, variables: loadCachedVariables(config, logger) };

		const secrets = session.secretResponses();
		// If Vault has not responded, only a cache that includes the secrets can stand in. Defaults never replace a secret.
		if (secrets === undefined) return config.cachesSecrets ? cached.variables : undefined;
		if (cached.variables === undefined && config.defaults.size === 0) return undefined;
		return new Map([...(cached.variables ?? []), ...buildVariables(secrets, config.names)]);
	};

	/** Invalid names that have already been logged. */
	const warnedNames = new Set<string>();

	/**
	 * Removes variables whose names contain an equals sign, because `a=b` with the value `c` would reach the command as
	 * `a` with the value `b=c`.
	 */
	const withoutInvalidNames = (variables: Variables): Variables => {
		const invalidNames = [...variables.keys()].filter((name) => name.includes("="));
		for (const name of invalidNames.filter((each) => !warnedNames.has(each))) {
			warnedNames.add(name);
			logger.warn(`ignored the key ${JSON.stringify(name)} because variable names cannot contain =; use -sanitize`);
		}
		return invalidNames.length === 0 ? variables : new Map([...variables].filter(([name]) => !name.includes("=")));
	};

	return (session, config) => {
		const responses = session?.responses();
		const fromSources = responses && buildVariables(responses, config.names);
		const loaded = fromSources ?? (session?.isDegraded() === true ? fallbackVariables(session, config) : undefined);
		if (loaded === undefined) return undefined;

		const { pristine, filter } = config;
		// With -keep-existing, drop the variables that are already set. This applies to the file too, because a program
		// that reads the file would otherwise override its existing values.
		const variables = config.keepExisting && !pristine ? without(loaded, inherited) : loaded;
		const addLoadedTo = (base: Variables) =>
			childEnvironment({ variables: [...base, ...variables], filter, globs: "go" });
		const child = addLoadedTo(pristine ? config.defaults : new Map([...config.defaults, ...inherited]));

		// Secrets are left out of the cache unless -cache-secrets is set.
		const cacheableResponses =
			config.cachePath === undefined ? undefined : responses?.filter(({ source }) => isCached(source, config));

		return {
			child: config.compat ? child : withoutInvalidNames(child),
			forFile: addLoadedTo(config.defaults),
			forCache: cacheableResponses === undefined ? fromSources : buildVariables(cacheableResponses, config.names),
			version: responses === undefined ? "" : responsesVersion(responses),
		};
	};
}

/** Returns whether the cache stores the variables of a source. */
export function isCached({ kind }: Source, { cachesSecrets }: Config): boolean {
	return kind !== "secret" || cachesSecrets;
}

function without(variables: Variables, names: Variables): Variables {
	return new Map([...variables].filter(([name]) => !names.has(name)));
}

function loadCachedVariables(config: Config, logger: Logger): Variables | undefined {
	const { cachePath } = config;
	const sources = config.sources.filter((source) => isCached(source, config));
	if (cachePath === undefined) return undefined;

	try {
		const variables = readCache(
			cachePath,
			sources.map(({ id }) => id),
		);
		if (variables !== undefined) {
			const unavailable = config.cachesSecrets ? "the agent or Vault" : "the agent";
			logger.warn(`${unavailable} is not responding; using the variables in ${cachePath}`);
		}
		return variables;
	} catch (error) {
		logger.warn(errorMessage(error));
		return undefined;
	}
}
