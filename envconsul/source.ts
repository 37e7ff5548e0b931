import { DiscoError } from "../lib/errors.ts";
import { readRequest, type SecretRequest } from "../lib/secrets/request.ts";
import { fillTemplate } from "./template-text.ts";

/** A KV tree whose keys become variables. */
export interface PrefixSource {
	readonly kind: "prefix";
	/** Identifies the source; sources with the same id are the same. */
	readonly id: string;
	/** Text with which the keys start: empty, or a path that ends in a slash (with `-compat` any text). */
	readonly prefix: string;
	readonly datacenter?: string | undefined;
	/** Text before each variable's name: empty, or the path with `_`. */
	readonly namePrefix: string;
	/** A template for the variable's name, in which `key` is available. */
	readonly format?: string | undefined;
	/** If the prefix cannot be read (no permission, unknown datacenter), treat it as empty. */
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

/** A service of which one healthy instance is described by the variables that Kubernetes sets in its containers. */
export interface LinksSource {
	readonly kind: "links";
	readonly id: string;
	readonly name: string;
	readonly tag?: string | undefined;
	readonly datacenter?: string | undefined;
}

/** A service whose instances become variables. */
export interface ServiceSource {
	readonly kind: "service";
	readonly id: string;
	readonly name: string;
	readonly tag?: string | undefined;
	readonly datacenter?: string | undefined;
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
	/** Text before each variable's name: empty, or the path with `_`. */
	readonly namePrefix: string;
	readonly format?: string | undefined;
	/** The keys to use, each with a template for its name; undefined: all keys. */
	readonly keys?: readonly { readonly name?: string; readonly format?: string }[] | undefined;
}

/** A source that the agent has. */
export type AgentSource = PrefixSource | ServiceSource | KeySource | LinksSource;
export type Source = AgentSource | SecretSource;

/** Reads a `secret` block. `{{ env "NAME" }}` in its path is replaced. Errors: `PREFIX_VARIABLE_MISSING`, `TEMPLATE_INVALID`, `DEPENDENCY_FORMAT`. */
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
	const request = readRequest(path, block.optional ?? false);
	return {
		kind: "secret",
		id: request.id,
		request,
		namePrefix: block.no_prefix === true ? "" : `${path.replace(/[^A-Za-z0-9_]/gu, "_")}_`,
		format: block.format || undefined,
		keys: block.format ? undefined : block.key,
	};
}

/**
 * Reads `PATH[@DATACENTER]`, in which `{{ env "NAME" }}` is replaced. The path `app` means the keys below `app/`, not `app2`.
 * With `stringPrefix`, as in envconsul, it means all keys that start with this text.
 *
 * Errors: `PREFIX_INVALID`, `PREFIX_VARIABLE_MISSING`, `TEMPLATE_INVALID`.
 */
export function parsePrefix(
	text: string,
	options: {
		readonly env: Readonly<Record<string, string | undefined>>;
		readonly stringPrefix: boolean;
		/** Add the path before the variables' names. */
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
		throw new DiscoError("PREFIX_INVALID", `prefix "${text}" is not a path or PATH@DATACENTER`);
	}
	const given = match[1] ?? "";
	const prefix = options.stringPrefix || given === "" || given.endsWith("/") ? given : `${given}/`;
	const path = options.stringPrefix ? given : prefix.replace(/\/+$/, "");
	return {
		kind: "prefix",
		id: `prefix ${prefix}@${match[2] ?? ""}`,
		prefix,
		namePrefix: options.withPath ? `${path.replace(/[^A-Za-z0-9_]/gu, "_")}_` : "",
		datacenter: match[2],
		format: options.format,
		...(options.optional === true ? { optional: true } : {}),
	};
}

/** Reads `NAME=KEY[@DATACENTER]`. Error: `CONFIG_MAP_INVALID`. */
export function parseMapping(text: string): KeySource {
	const match = /^([^=\0\s]+)=\/?([^@]+)(?:@([\w.-]+))?$/.exec(text);
	if (match === null) {
		throw new DiscoError("CONFIG_MAP_INVALID", `map "${text}" is not NAME=KEY, such as DB_URL=service/api/db/url`);
	}
	const [, name = "", key = "", datacenter] = match;
	return { kind: "key", id: `map ${name}`, name, key, datacenter };
}

/** Reads `[TAG.]NAME[@DATACENTER]`. Error: `SERVICE_QUERY_INVALID`. */
export function parseServiceLinks(text: string): LinksSource {
	const { name, tag, datacenter, near } = parseServiceQuery(text, {});
	if (near !== undefined) {
		throw new DiscoError("SERVICE_QUERY_INVALID", `service "${text}": ~${near} works only with -service-query`);
	}
	return {
		kind: "links",
		id: `links ${text}`,
		name,
		tag,
		datacenter,
	};
}

/** Reads `[TAG.]NAME[@DATACENTER][~NEAR]`. Error: `SERVICE_QUERY_INVALID`. */
export function parseServiceQuery(text: string, formats: ServiceSource["formats"]): ServiceSource {
	const match = /^(?:([\w=:.-]+)\.)?([\w-]+)(?:@([\w.-]+))?(?:~([\w.-]+))?$/.exec(text);
	if (match === null) {
		throw new DiscoError("SERVICE_QUERY_INVALID", `service query "${text}" is not [TAG.]NAME[@DATACENTER]`);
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
