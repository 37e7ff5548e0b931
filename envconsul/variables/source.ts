import { DiscoError } from "../../lib/errors.ts";
import { parseReadRequest, type SecretRequest } from "../../lib/secrets/request.ts";
import { splitFilter } from "../../protocol/catalog/instance-filter.ts";
import { fillTemplate } from "./template-text.ts";

/** A KV tree whose keys become variables. */
export interface PrefixSource {
	readonly kind: "prefix";
	/** Identifies the source. Two sources with the same ID are duplicates. */
	readonly id: string;
	/** The key prefix: empty, or a path that ends in a slash (with `-compat`, any string). */
	readonly prefix: string;
	readonly datacenter?: string | undefined;
	/** Prepended to each variable name: empty, or the path followed by `_`. */
	readonly namePrefix: string;
	/** A template for the variable's name, in which `key` is available. */
	readonly format?: string | undefined;
	/** Whether the prefix counts as empty while it cannot be read (no permission, unknown datacenter). */
	readonly optional?: boolean;
}

/** A single key that becomes one variable. */
export interface KeySource {
	readonly kind: "key";
	readonly id: string;
	readonly key: string;
	readonly datacenter?: string | undefined;
	/** The variable's exact name. */
	readonly name: string;
}

/**
 * A `-service` source. One healthy instance is chosen, and its address is exposed in the "service link" variables that
 * Kubernetes sets in its containers, such as `NAME_SERVICE_HOST`.
 */
export interface LinksSource {
	readonly kind: "links";
	readonly id: string;
	readonly name: string;
	/** The instance must have all of these. */
	readonly tags?: readonly string[] | undefined;
	/** A filter expression that the instance must match. */
	readonly filter?: string | undefined;
	readonly datacenter?: string | undefined;
}

/** A `-service-query` source, which sets variables for all instances of a service, as envconsul does. */
export interface ServiceSource {
	readonly kind: "service";
	readonly id: string;
	readonly name: string;
	readonly tag?: string | undefined;
	readonly datacenter?: string | undefined;
	/** The node by whose round-trip time the instances are sorted. */
	readonly near?: string | undefined;
	/** Templates for the variables' names, in which `service` and `key` are available. */
	readonly formats: {
		readonly id?: string;
		readonly name?: string;
		readonly address?: string;
		readonly tag?: string | undefined;
		readonly port?: string;
	};
}

/** A secret in Vault whose values become variables. */
export interface SecretSource {
	readonly kind: "secret";
	readonly id: string;
	readonly request: SecretRequest;
	/** Prepended to each variable name: empty, or the path followed by `_`. */
	readonly namePrefix: string;
	/** A template for the variable's name, in which `key` is available. */
	readonly format?: string | undefined;
	/** The keys to use, each with a template for its name. If undefined, all keys are used. */
	readonly keys?: readonly { readonly name?: string; readonly format?: string }[] | undefined;
}

/** A source that is read from the agent. */
export type AgentSource = PrefixSource | ServiceSource | KeySource | LinksSource;
export type Source = AgentSource | SecretSource;

/**
 * Parses a `secret` block, expanding `{{ env "NAME" }}` in its path. Errors: `PREFIX_VARIABLE_MISSING`,
 * `TEMPLATE_INVALID`, `DEPENDENCY_FORMAT`.
 */
export function parseSecret(
	block: {
		readonly path?: string;
		readonly format?: string;
		readonly no_prefix?: boolean;
		readonly optional?: boolean;
		readonly key?: SecretSource["keys"];
	},
	env: Readonly<Record<string, string | undefined>>,
): SecretSource {
	const path = fillTemplate(block.path ?? "", {
		env: (name = "") => {
			const value = env[name];
			if (value !== undefined) return value;
			throw new DiscoError(
				"PREFIX_VARIABLE_MISSING",
				`secret "${block.path}": the environment variable ${name} is not set`,
			);
		},
	});

	const request = parseReadRequest(path, block.optional ?? false);
	return {
		kind: "secret",
		id: request.id,
		request,
		namePrefix: block.no_prefix === true ? "" : `${path.replace(/[^A-Za-z0-9_]/gu, "_")}_`,
		format: block.format || undefined,
		// As in envconsul, a format for the whole secret takes precedence over the `key` blocks.
		keys: block.format ? undefined : block.key,
	};
}

/**
 * Parses `PATH[@DATACENTER]`, expanding `{{ env "NAME" }}`. The path `app` matches the keys under `app/`, but not
 * `app2`. With `stringPrefix` it matches every key that starts with that string, as in envconsul.
 *
 * Errors: `PREFIX_INVALID`, `PREFIX_VARIABLE_MISSING`, `TEMPLATE_INVALID`.
 */
export function parsePrefix(
	text: string,
	options: {
		readonly env: Readonly<Record<string, string | undefined>>;
		readonly stringPrefix: boolean;
		/** Whether to prepend the path to the variable names. */
		readonly withPath: boolean;
		readonly format?: string;
		readonly optional?: boolean;
	},
): PrefixSource {
	const expanded = fillTemplate(text, {
		env: (name = "") => {
			const value = options.env[name];
			if (value === undefined || value === "") {
				throw new DiscoError(
					"PREFIX_VARIABLE_MISSING",
					`prefix "${text}": the environment variable ${name} is not set`,
				);
			}
			return value;
		},
	});

	const match = /^\/?([^@]*)(?:@([\w.-]+))?$/.exec(expanded);
	if (match === null) {
		throw new DiscoError("PREFIX_INVALID", `invalid prefix "${text}"; expected PATH or PATH@DATACENTER`);
	}

	const [, rawPath = "", datacenter] = match;
	const needsSlash = !options.stringPrefix && rawPath !== "" && !rawPath.endsWith("/");
	const prefix = needsSlash ? `${rawPath}/` : rawPath;
	const path = options.stringPrefix ? rawPath : prefix.replace(/\/+$/, "");

	return {
		kind: "prefix",
		id: `prefix ${prefix}@${datacenter ?? ""}`,
		prefix,
		namePrefix: options.withPath ? `${path.replace(/[^A-Za-z0-9_]/gu, "_")}_` : "",
		datacenter,
		format: options.format,
		...(options.optional === true ? { optional: true } : {}),
	};
}

/** Parses `NAME=KEY[@DATACENTER]`. Error: `CONFIG_MAP_INVALID`. */
export function parseMapping(text: string): KeySource {
	const match = /^([^=\0\s]+)=\/?([^@]+)(?:@([\w.-]+))?$/.exec(text);
	if (match === null) {
		throw new DiscoError(
			"CONFIG_MAP_INVALID",
			`invalid map "${text}"; expected NAME=KEY, such as DB_URL=service/api/db/url`,
		);
	}
	const [, name = "", key = "", datacenter] = match;
	return { kind: "key", id: `map ${name}`, name, key, datacenter };
}

/** Parses `[TAG[,TAG...].]NAME[@DATACENTER][ where FILTER]`. Error: `SERVICE_QUERY_INVALID`. */
export function parseServiceLinks(text: string): LinksSource {
	const { selector, filter } = splitFilter(text);
	const match = /^(?:([\w=:.-]+(?:,[\w=:.-]+)*)\.)?([\w-]+)(?:@([\w.-]+))?(?:~([\w.-]+))?$/.exec(selector);
	if (match === null) {
		throw new DiscoError(
			"SERVICE_QUERY_INVALID",
			`invalid service query "${text}"; expected [TAGS.]NAME[@DATACENTER][ where FILTER]`,
		);
	}

	const [, tags, name = "", datacenter, near] = match;
	if (near !== undefined) {
		throw new DiscoError("SERVICE_QUERY_INVALID", `service "${text}": ~${near} works only with -service-query`);
	}

	return {
		kind: "links",
		id: `links ${text}`,
		name,
		tags: tags?.split(","),
		filter,
		datacenter,
	};
}

/** Parses `[TAG.]NAME[@DATACENTER][~NEAR]`. Error: `SERVICE_QUERY_INVALID`. */
export function parseServiceQuery(text: string, formats: ServiceSource["formats"]): ServiceSource {
	const match = /^(?:([\w=:.-]+)\.)?([\w-]+)(?:@([\w.-]+))?(?:~([\w.-]+))?$/.exec(text);
	if (match === null) {
		throw new DiscoError("SERVICE_QUERY_INVALID", `invalid service query "${text}"; expected [TAG.]NAME[@DATACENTER]`);
	}

	const [, tag, name = "", datacenter, near] = match;
	return {
		kind: "service",
		id: `service ${text}`,
		name,
		formats,
		tag,
		datacenter,
		near,
	};
}
