import { stringifyExactJson } from "../../lib/secrets/exact-json.ts";
import { type Secret, versionedData } from "../../lib/secrets/request.ts";
import { listWithMore } from "../../lib/text/lists.ts";
import type { CatalogServiceEntry } from "../../protocol/api/index.ts";
import { type Instance, serviceLinks } from "./service-links.ts";
import type { KeySource, LinksSource, PrefixSource, SecretSource, ServiceSource, Source } from "./source.ts";
import { fillTemplate } from "./template-text.ts";

/** A variable's value: a string, or bytes if they are not valid UTF-8. */
export type Value = string | Uint8Array;

/** Variables by name, in the order in which they were first set. */
export type Variables = ReadonlyMap<string, Value>;

/** A key below a prefix, with its value as bytes. */
export interface Pair {
	readonly key: string;
	readonly value: Uint8Array;
	readonly modifyIndex: number;
	readonly isSecret?: true;
}

/** The latest response from a source. `kind` is the kind of the source (see source.ts). */
export type SourceResponse =
	| { readonly kind: "prefix"; readonly source: PrefixSource; readonly pairs: readonly Pair[] }
	| { readonly kind: "service"; readonly source: ServiceSource; readonly instances: readonly CatalogServiceEntry[] }
	| { readonly kind: "key"; readonly source: KeySource; readonly pair: Pair | undefined }
	| { readonly kind: "links"; readonly source: LinksSource; readonly instance: Instance }
	| SecretResponse;

export interface SecretResponse {
	readonly kind: "secret";
	readonly source: SecretSource;
	/** Null if an optional secret does not exist. */
	readonly secret: Secret | null;
	/** Identifies this version of the secret, as far as Vault allows, without revealing any value. */
	readonly version: string;
}

/** Controls how keys are turned into variable names. */
export interface NameOptions {
	/** Replaces each character outside `[A-Za-z0-9_]` with `_`. */
	readonly sanitize: boolean;
	readonly upcase: boolean;
	/** Replaces the slashes between the parts of a key. If undefined, slashes are kept. */
	readonly separator?: string | undefined;
	/**
	 * Whether keys that end in a slash become variables too, as in envconsul. UIs create such keys to represent KV
	 * folders.
	 */
	readonly includesFolderKeys?: boolean;
	/** Whether to skip secret values that are not strings, as envconsul does. */
	readonly skipsNonStrings?: boolean;
}

/**
 * Builds the variables from the sources' responses. Sources are processed in the configured order and keys in the
 * agent's order, and later variables override earlier ones. Has no side effects.
 *
 * Error: `TEMPLATE_INVALID`, if a format cannot be applied.
 */
export function buildVariables(responses: readonly SourceResponse[], options: NameOptions): Variables {
	const variables = new Map<string, Value>();
	for (const response of responses) {
		switch (response.kind) {
			case "prefix":
				for (const pair of response.pairs) {
					const name = prefixVariableName(response.source, pair.key, options);
					if (name !== undefined) variables.set(name, textOrBytes(pair.value));
				}
				break;
			case "service":
				for (const instance of response.instances) {
					for (const [field, value] of serviceFields(instance)) {
						variables.set(serviceVariableName(response.source, instance, field, options), value);
					}
				}
				break;
			case "links":
				for (const [name, value] of serviceLinks(response.source.name, response.instance)) variables.set(name, value);
				break;
			case "secret":
				for (const [name, value] of secretVariables(response, options)) variables.set(name, value);
				break;
			case "key":
				if (response.pair !== undefined) variables.set(response.source.name, textOrBytes(response.pair.value));
				break;
		}
	}

	return variables;
}

/**
 * Returns a version string that identifies the responses without revealing any value. It is the same for all disco-env
 * processes that received the same responses from the same sources, and differs after every change.
 */
export function responsesVersion(responses: readonly SourceResponse[]): string {
	return responses.map((response) => [response.source.id, ...versionParts(response)].join("\n")).join("\n\n");
}

function versionParts(response: SourceResponse): readonly string[] {
	switch (response.kind) {
		case "prefix":
			return response.pairs.map(({ key, modifyIndex }) => `${key} ${modifyIndex}`);
		case "service":
			return response.instances.map(({ ServiceID, ModifyIndex }) => `${ServiceID} ${ModifyIndex}`);
		case "key":
			return [`${response.source.key} ${response.pair?.modifyIndex ?? 0}`];
		case "secret":
			return [response.version];
		case "links":
			return [`${response.instance.host} ${response.instance.port}`];
	}
}

/**
 * Returns the variable name for a key below a prefix, or undefined if the key is skipped: its name is empty, or it is a
 * KV folder.
 */
function prefixVariableName(source: PrefixSource, key: string, options: NameOptions): string | undefined {
	const withoutPrefix = key.startsWith(source.prefix) ? key.slice(source.prefix.length) : key;
	const relativeKey = withoutPrefix.replace(/^\/+/, "");

	const isSkippedFolder = relativeKey.endsWith("/") && options.includesFolderKeys !== true;
	if (relativeKey.trim() === "" || isSkippedFolder) return undefined;
	return variableName(source, relativeKey, options);
}

/** Returns the variables of a secret. Values that are not strings are serialized as JSON. */
function secretVariables(
	{ source, secret }: SecretResponse,
	options: NameOptions,
): readonly (readonly [string, string])[] {
	const data = secret === null ? {} : (versionedData(secret)?.data ?? secret.Data ?? {});
	return Object.entries(data).flatMap(([key, value]) => {
		const isText = typeof value === "string";
		if (key.trim() === "" || value === null || (!isText && options.skipsNonStrings === true)) return [];

		// If the source has `key` blocks, only the keys that they name are used. Each block with a format yields one
		// variable.
		const keyBlocks = source.keys?.filter(({ name }) => name === key);
		if (keyBlocks?.length === 0) return [];

		const renamed = (keyBlocks ?? []).flatMap(({ format }) => (format ? applyFormat(format, key) : []));
		const names = (renamed.length === 0 ? [key] : renamed).map((name) => variableName(source, name, options));
		return names.map((name) => [name, isText ? value : stringifyExactJson(value)] as const);
	});
}

/** Expands a name template. `{{ key | replaceKey "old" "new" }}` renames the key `old` and leaves all others alone. */
function applyFormat(format: string, key: string): string {
	return fillTemplate(format, { key, replaceKey: (from = "", to = "", piped = "") => (piped === from ? to : piped) });
}

/**
 * Builds a variable name from a key. The steps are applied in envconsul's order: prepend the path, apply the format,
 * replace slashes (which envconsul cannot do), sanitize, and convert to upper case.
 */
function variableName({ namePrefix, format }: PrefixSource | SecretSource, key: string, options: NameOptions): string {
	const formatted = format === undefined ? namePrefix + key : applyFormat(format, namePrefix + key);
	let name = replaceSlashes(formatted, options);
	if (options.sanitize) name = sanitizeName(name);
	return options.upcase ? upcaseName(name) : name;
}

type ServiceField = keyof ServiceSource["formats"];

function serviceFields(instance: CatalogServiceEntry): readonly (readonly [ServiceField, string])[] {
	return [
		["id", instance.ServiceID],
		["name", instance.ServiceName],
		["address", instance.ServiceAddress],
		["tag", (instance.ServiceTags ?? []).join(",")],
		["port", String(instance.ServicePort)],
	];
}

/**
 * Returns the variable name for a field of a service. Unlike for keys, the name is converted to upper case before it is
 * sanitized, because envconsul does the same.
 */
function serviceVariableName(
	source: ServiceSource,
	instance: CatalogServiceEntry,
	field: ServiceField,
	options: NameOptions,
): string {
	const service = instance.ServiceName;
	const format = source.formats[field];
	const filled = format === undefined ? `${service}/${field}` : fillTemplate(format, { service, key: field });

	const name = replaceSlashes(filled, options);
	const cased = options.upcase ? upcaseName(name) : name;
	return options.sanitize ? sanitizeName(cased) : cased;
}

function replaceSlashes(name: string, { separator }: NameOptions): string {
	return separator === undefined ? name : name.replaceAll("/", separator);
}

function sanitizeName(name: string): string {
	return name.replace(/[^A-Za-z0-9_]/gu, "_");
}

/**
 * Converts a name to upper case one character at a time, as Go does. A character whose upper case has two letters (ß)
 * stays unchanged.
 */
function upcaseName(name: string): string {
	return name.replace(/[ -~]+|./gsu, (part) => {
		const upper = part.toUpperCase();
		return upper.length === part.length ? upper : part;
	});
}

const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Returns bytes as a string if they are valid UTF-8, otherwise unchanged. */
export function textOrBytes(bytes: Uint8Array): Value {
	try {
		return strictUtf8.decode(bytes);
	} catch {
		return bytes;
	}
}

/** Returns whether two sets of variables are equal, regardless of their order. */
export function sameVariables(a: Variables, b: Variables): boolean {
	return a === b || (a.size === b.size && includesVariables(b, a));
}

/** Returns whether every variable of `part` is in `whole`, with the same value. */
export function includesVariables(whole: Variables, part: Variables): boolean {
	for (const [name, value] of part) {
		const other = whole.get(name);
		if (other === undefined || !sameValue(value, other)) return false;
	}
	return true;
}

const loggedNamesMax = 5;

/** Describes which variables differ, for the log. It lists only names, because values can be secret. */
export function describeChangedVariables(before: Variables | undefined, after: Variables): string {
	const names = new Set([...(before?.keys() ?? []), ...after.keys()]);
	const changed = [...names].filter((name) => {
		const oldValue = before?.get(name);
		const newValue = after.get(name);
		if (oldValue === undefined || newValue === undefined) return oldValue !== newValue;
		return !sameValue(oldValue, newValue);
	});

	return `${listWithMore(changed, loggedNamesMax)} changed`;
}

function sameValue(a: Value, b: Value): boolean {
	if (typeof a === "string" || typeof b === "string") return a === b;
	return a.length === b.length && a.every((byte, index) => byte === b[index]);
}

/** Returns the responses in the order of the sources, skipping sources that have not responded yet. */
export function orderedResponses(
	sources: readonly Source[],
	responses: ReadonlyMap<string, SourceResponse>,
): readonly SourceResponse[] {
	return sources.flatMap((source) => responses.get(source.id) ?? []);
}
