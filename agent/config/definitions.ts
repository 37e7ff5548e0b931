import { type Decoder, fromPlainData, mapOf } from "../../lib/json/index.ts";
import { checkOptions } from "../../protocol/api/check-options.ts";
import {
	addressFields,
	type CheckFields,
	headerField,
	normalizeConnect,
	proxyField,
	type ServiceFields,
	toApiService,
} from "../registration/index.ts";
import type { CheckDefinition, ServiceDefinition } from "./keys.ts";

/**
 * Converts a service from a configuration file into the fields that the HTTP API decodes from a request. `path` is the
 * service's position in the registration, for error messages. Fails with `JSON_FIELD_INVALID` if a free-form field has
 * the wrong type.
 */
export function toServiceFields(definition: ServiceDefinition, path = ""): ServiceFields {
	const { check = [], checks = [], weights, tagged_addresses, ports, locality, proxy, connect, ...rest } = definition;
	const hasChecks = definition.check !== undefined || definition.checks !== undefined;

	return {
		...(renameKeys(rest, serviceApiNames) as ServiceFields),
		...(weights && { Weights: { Passing: weights.passing ?? 1, Warning: weights.warning ?? 1 } }),
		...(ports && { Ports: ports.map((port) => renameKeys(port, serviceApiNames)) }),
		...(locality && { Locality: renameKeys(locality, serviceApiNames) }),
		...decodeFreeForm("TaggedAddresses", tagged_addresses, mapOf(addressFields), path),
		...decodeFreeForm("Proxy", wrapSingleBlocks(proxy), proxyField, path),
		...(connect && { Connect: connectFields(connect, `${path}Connect.`) }),
		...(hasChecks && {
			Checks: [...check, ...checks].map((each, index) => toCheckFields(each, `${path}Checks[${index}].`)),
		}),
	};
}

function connectFields({ native, sidecar_service: sidecar }: NonNullable<ServiceDefinition["connect"]>, path: string) {
	const service = sidecar && toApiService(toServiceFields(sidecar, `${path}SidecarService.`));
	return normalizeConnect({ Native: native, SidecarService: service });
}

/** Converts a check from a configuration file, like `toServiceFields`. */
export function toCheckFields({ header, ...rest }: CheckDefinition, path = ""): CheckFields {
	return {
		...(renameKeys(rest, checkApiNames) as CheckFields),
		...decodeFreeForm("Header", header, headerField, path),
	};
}

/**
 * Decodes a free-form field of a registration. The file schema does not check such a field, because its keys are
 * user-defined or have several spellings.
 */
function decodeFreeForm<Name extends string, Value>(
	name: Name,
	input: unknown,
	decode: Decoder<Value>,
	path: string,
): { readonly [Each in Name]?: Value } {
	if (input === undefined) return {};
	return { [name]: decode(fromPlainData(input), `${path}${name}`) } as { readonly [Each in Name]: Value };
}

/** Maps a check's keys in configuration files to their names in the API. */
const checkApiNames: ReadonlyMap<string, string> = new Map(
	Object.entries(checkOptions).flatMap(([name, option]) => ("key" in option ? [[option.key, name]] : [])),
);

/** Service keys whose name in the API is not simply the key in PascalCase. */
const serviceApiNames: ReadonlyMap<string, string> = new Map([
	["id", "ID"],
	["ai", "AI"],
]);

function renameKeys(
	fields: Readonly<Record<string, unknown>>,
	names: ReadonlyMap<string, string>,
): Record<string, unknown> {
	return Object.fromEntries(Object.entries(fields).map(([key, value]) => [names.get(key) ?? toPascalCase(key), value]));
}

/** Converts `enable_tag_override` to `EnableTagOverride`. */
function toPascalCase(key: string): string {
	return key.replaceAll(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** Proxy settings that are lists. In HCL, a list with one element looks like a single block. */
const listKeys: ReadonlySet<string> = new Set(["upstreams", "paths"]);

/**
 * Converts single blocks in the proxy's settings into lists where the API needs lists. The `config` member is left
 * unchanged, because its content is user-defined.
 */
function wrapSingleBlocks(value: unknown): unknown {
	if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
	return Object.fromEntries(
		Object.entries(value as Readonly<Record<string, unknown>>).map(([key, member]) => {
			const name = key.toLowerCase();
			if (listKeys.has(name)) return [key, Array.isArray(member) ? member : [member]];
			return [key, name === "config" ? member : wrapSingleBlocks(member)];
		}),
	);
}
