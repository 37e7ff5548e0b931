import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { childEnvironment } from "../../lib/process/environment.ts";
import type { Config } from "../config/config.ts";
import { readCache } from "../files/cache.ts";
import { findEndangeredPath, readSavedVariables, type SavedVariables } from "../files/saved-variables.ts";
import { describeSource } from "../report/announcement.ts";
import { explainEmptySource, findUnexpectedlyEmpty, hasNoKeys, needsKeys } from "../sources/empty-sources.ts";
import type { Session } from "../sources/session.ts";
import { buildVariables, responsesVersion, type SourceResponse, type Variables } from "../variables/environment.ts";
import type { Source } from "../variables/source.ts";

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
	/** The content of the cache, if it stands in for the sources. */
	readonly fromCache?: Variables | undefined;
	/** The IDs of the required sources that have no keys. Absent if `forCache` is undefined. */
	readonly emptySources?: readonly string[];
	/** Identifies the sources' responses (see `responsesVersion`). */
	readonly version: string;
}

/**
 * Computes the desired variables from the responses of the sources. While those are unknown, it uses the cache, the
 * file or the defaults instead, but never in a way that loses saved values.
 */
export class VariableResolver {
	readonly #inherited: Variables;
	readonly #logger: Logger;
	/** Invalid names that have already been logged. */
	readonly #warnedNames = new Set<string>();
	#startup: Startup | undefined;
	/** Whether the sources of any configuration have ever been used. */
	#hasUsedSources = false;
	/** The last result of `#fromResponses`, with its arguments. */
	#last: { readonly inputs: readonly object[]; readonly desired: DesiredVariables } | undefined;

	/** `inherited` is the environment that disco-env was started with. */
	constructor(inherited: Variables, logger: Logger) {
		this.#inherited = inherited;
		this.#logger = logger;
	}

	/** The reason why the responses of the sources are not being used, if they were refused. */
	get refusal(): string | undefined {
		return this.#startup?.refusal;
	}

	/** Names a required prefix that is in use although it has no keys, if there is one. */
	get warning(): string | undefined {
		const id = this.#last?.desired.emptySources?.[0];
		const source = this.#startup?.config.sources.find((each) => each.id === id);
		return source?.kind === "prefix" ? explainEmptySource(source) : undefined;
	}

	/**
	 * Returns the desired variables, or undefined while they are unknown and nothing can stand in for them. With `once`,
	 * responses that are refused fail with `SOURCE_EMPTY` instead of waiting.
	 */
	resolve(session: Session | undefined, config: Config): DesiredVariables | undefined {
		if (session === undefined) return undefined;
		if (this.#startup?.config !== config) this.#startup = { config };
		const startup = this.#startup;

		const responses = session.responses();
		if (responses === undefined) return session.isDegraded() ? this.#fallBack(session, startup) : undefined;

		const desired = this.#fromCachedResponses(responses, config);
		const refusal = startup.isOver ? undefined : this.#findRefusal(responses, desired, startup);
		if (refusal === undefined) {
			this.#startup = { config, isOver: true };
			this.#hasUsedSources = true;
			return desired;
		}

		// A command may start with the fallback. A run that only refreshes the file has failed.
		const fallback = config.once && config.command === undefined ? undefined : this.#fallBack(session, startup);
		if (config.once && fallback === undefined) throw new DiscoError("SOURCE_EMPTY", refusal);

		if (startup.refusal !== refusal) this.#logger.error(refusal);
		startup.refusal = refusal;
		return fallback;
	}

	/**
	 * Returns the environment of a command for the variables of a file. If they are unknown, the command gets no
	 * variables from the sources.
	 */
	environmentFor(inFile: Variables | undefined, config: Config): Variables {
		return this.#build(this.#withoutDefaults(inFile ?? new Map(), config), config).child;
	}

	/** Returns why the first responses must not be used: all are empty, or an empty one would lose its saved values. */
	#findRefusal(responses: readonly SourceResponse[], desired: DesiredVariables, startup: Startup): string | undefined {
		const { config } = startup;
		const lacksSettings = needsKeys(config) && responses.every(hasNoKeys);

		for (const [position, empty] of responses.entries()) {
			const { id } = empty.source;
			if (!desired.emptySources?.includes(id)) continue;

			const overriding = buildVariables(responses.slice(position + 1), config.names);
			const path = findEndangeredPath(this.#saved(startup), desired, { id, overriding }, config);
			if (path === undefined) continue;
			if (lacksSettings) return `not replacing the values in ${path}, because ${explainEmptySource(empty.source)}`;

			const option = empty.kind === "prefix" ? "use -optional-prefix or " : "";
			return `not replacing the values in ${path}, because the agent has no ${describeSource(empty.source)}; check the spelling and the agent's data, or ${option}delete the file if that is intended`;
		}

		const [first] = lacksSettings ? findUnexpectedlyEmpty(responses) : [];
		return first && `${config.once ? "there are no" : "waiting for"} settings: ${explainEmptySource(first.source)}`;
	}

	#saved(startup: Startup): SavedVariables {
		startup.saved ??= readSavedVariables(startup.config, this.#logger);
		return startup.saved;
	}

	/** Returns the variables to use while the sources are unknown, or undefined if the command has to keep waiting. */
	#fallBack(session: Session, startup: Startup): DesiredVariables | undefined {
		const { config } = startup;
		startup.cache ??= { variables: loadCachedVariables(config, this.#logger) };
		const cached = startup.cache.variables;

		// If Vault has not responded, only a cache that includes the secrets can stand in. Defaults never replace a secret.
		const secrets = session.secretResponses();
		if (secrets === undefined && !(config.cachesSecrets && cached !== undefined)) return undefined;

		const standIn = cached ?? this.#defaultsFallback(startup);
		if (standIn === undefined) return undefined;

		const variables = new Map([...standIn, ...buildVariables(secrets ?? [], config.names)]);
		return { ...this.#build(variables, config), fromCache: cached };
	}

	/**
	 * Returns the variables that go on top of the defaults, or undefined if the defaults cannot stand in for the sources.
	 * They must not replace real values, neither those of the running command after a reload nor those in the file.
	 */
	#defaultsFallback(startup: Startup): Variables | undefined {
		if (startup.config.defaults.size === 0 || this.#hasUsedSources) return undefined;

		const { inFile } = this.#saved(startup);
		return inFile && this.#withoutDefaults(inFile, startup.config);
	}

	/** Removes the defaults from the variables of a file, because they must not override the inherited environment. */
	#withoutDefaults(inFile: Variables, { defaults }: Config): Variables {
		return new Map([...inFile].filter(([name, value]) => defaults.get(name) !== value));
	}

	/** The runner asks for the variables many times for each change, so they are built once for the same responses. */
	#fromCachedResponses(responses: readonly SourceResponse[], config: Config): DesiredVariables {
		const inputs = [config, ...responses];
		const last = this.#last;
		if (last !== undefined && inputs.every((each, at) => each === last.inputs[at])) return last.desired;

		this.#last = { inputs, desired: this.#fromResponses(responses, config) };
		return this.#last.desired;
	}

	#fromResponses(responses: readonly SourceResponse[], config: Config): DesiredVariables {
		const loaded = buildVariables(responses, config.names);
		// Secrets are left out of the cache unless -cache-secrets is set.
		const cacheable = responses.filter(({ source }) => isCached(source, config));

		return {
			...this.#build(loaded, config),
			forCache: config.cachePath === undefined ? loaded : buildVariables(cacheable, config.names),
			emptySources: config.compat ? [] : findUnexpectedlyEmpty(responses).map(({ source }) => source.id),
			version: responsesVersion(responses),
		};
	}

	/** Builds the variables of the child and the file. The result refers to no response, so it is not cached. */
	#build(loaded: Variables, config: Config): DesiredVariables {
		const { pristine, filter } = config;
		// With -keep-existing, drop the variables that are already set. This applies to the file too, because a program
		// that reads the file would otherwise override its existing values.
		const variables = config.keepExisting && !pristine ? without(loaded, this.#inherited) : loaded;
		const addLoadedTo = (base: Variables) =>
			childEnvironment({ variables: [...base, ...variables], filter, globs: "go" });
		const child = addLoadedTo(pristine ? config.defaults : new Map([...config.defaults, ...this.#inherited]));

		return {
			child: config.compat ? child : this.#withoutInvalidNames(child),
			forFile: addLoadedTo(config.defaults),
			forCache: undefined,
			version: "",
		};
	}

	/**
	 * Removes variables whose names contain an equals sign, because `a=b` with the value `c` would reach the command as
	 * `a` with the value `b=c`.
	 */
	#withoutInvalidNames(variables: Variables): Variables {
		const invalidNames = [...variables.keys()].filter((name) => name.includes("="));
		for (const name of invalidNames.filter((each) => !this.#warnedNames.has(each))) {
			this.#warnedNames.add(name);
			this.#logger.warn(
				`ignored the key ${JSON.stringify(name)} because variable names cannot contain =; use -sanitize`,
			);
		}
		return invalidNames.length === 0 ? variables : new Map([...variables].filter(([name]) => !name.includes("=")));
	}
}

/** The state of one configuration until its sources are first used. Its files are read at most once. */
interface Startup {
	readonly config: Config;
	readonly isOver?: boolean;
	cache?: { readonly variables: Variables | undefined };
	saved?: SavedVariables;
	refusal?: string;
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
		// An empty cache would start the command without any settings.
		if (variables?.size === 0 && needsKeys(config)) return undefined;
		if (variables !== undefined) logger.warn(`a source is unavailable; using the variables in ${cachePath}`);
		return variables;
	} catch (error) {
		logger.warn(errorMessage(error));
		return undefined;
	}
}
