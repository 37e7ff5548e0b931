import { checkOptions } from "../../lib/api/check-options.ts";
import { type Decoder, jsonOf, mapOf } from "../../lib/json/index.ts";
import {
	addressFields,
	type CheckFields,
	connectOf,
	headerField,
	proxyField,
	type ServiceFields,
	writtenService,
} from "../registration/index.ts";
import type { CheckDefinition, ServiceDefinition } from "./keys.ts";

/**
 * Converts a service from a configuration file into the fields that the HTTP API decodes from a request. `path` is the
 * service's position in the registration, for error messages. Fails with `JSON_FIELD_INVALID` if a free-form field has
 * the wrong type.
 */
export function serviceFieldsOf(definition: ServiceDefinition, path = ""): ServiceFields {
	const { check = [], checks = [], weights, tagged_addresses, ports, locality, proxy, connect, ...rest } = definition;
	const hasChecks = definition.check !== undefined || definition.checks !== undefined;

	return {
		...(renamed(rest, serviceNames) as ServiceFields),
		...(weights && { Weights: { Passing: weights.passing ?? 1, Warning: weights.warning ?? 1 } }),
		...(ports && { Ports: ports.map((port) => renamed(port, serviceNames)) }),
		...(locality && { Locality: renamed(locality, serviceNames) }),
		...free("TaggedAddresses", tagged_addresses, mapOf(addressFields), path),
		...free("Proxy", withLists(proxy), proxyField, path),
		...(connect && { Connect: connectFields(connect, `${path}Connect.`) }),
		...(hasChecks && { Checks: [...check, ...checks].map((each, at) => checkFieldsOf(each, `${path}Checks[${at}].`)) }),
	};
}

function connectFields({ native, sidecar_service: sidecar }: NonNullable<ServiceDefinition["connect"]>, path: string) {
	const service = sidecar && writtenService(serviceFieldsOf(sidecar, `${path}SidecarService.`));
	return connectOf({ Native: native, SidecarService: service });
}

/** Converts a check from a configuration file, like `toServiceFields`. */
export function checkFieldsOf({ header, ...rest }: CheckDefinition, path = ""): CheckFields {
	return { ...(renamed(rest, checkNames) as CheckFields), ...free("Header", header, headerField, path) };
}

/**
 * Decodes a free-form field of a registration. The file schema does not check such a field, because its keys are
 * user-defined or have several spellings.
 */
function free<Name extends string, Value>(
	name: Name,
	given: unknown,
	decode: Decoder<Value>,
	path: string,
): { readonly [Each in Name]?: Value } {
	if (given === undefined) return {};
	return { [name]: decode(jsonOf(given), `${path}${name}`) } as { readonly [Each in Name]: Value };
}

/** Maps a check's keys in configuration files to their names in the API. */
const checkNames: ReadonlyMap<string, string> = new Map(
	Object.entries(checkOptions).flatMap(([name, option]) => ("key" in option ? [[option.key, name]] : [])),
);

/** Service keys whose name in the API is not simply the key in PascalCase. */
const serviceNames: ReadonlyMap<string, string> = new Map([
	["id", "ID"],
	["ai", "AI"],
]);

function renamed(
	fields: Readonly<Record<string, unknown>>,
	names: ReadonlyMap<string, string>,
): Record<string, unknown> {
	return Object.fromEntries(Object.entries(fields).map(([key, value]) => [names.get(key) ?? camelCase(key), value]));
}

/** Converts `enable_tag_override` to `EnableTagOverride`. */
function camelCase(key: string): string {
	return key.replaceAll(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** Proxy settings that are lists. In HCL, a list with one element looks like a single block. */
const listKeys: ReadonlySet<string> = new Set(["upstreams", "paths"]);

/**
 * Converts single blocks in the proxy's settings into lists where the API needs lists. The proxy's own `config` stays
 * unchanged.
 */
function withLists(value: unknown): unknown {
	if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
	return Object.fromEntries(
		Object.entries(value as Readonly<Record<string, unknown>>).map(([key, member]) => {
			const name = key.toLowerCase();
			if (listKeys.has(name)) return [key, Array.isArray(member) ? member : [member]];
			return [key, name === "config" ? member : withLists(member)];
		}),
	);
}
