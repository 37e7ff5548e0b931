import type { YamlValue } from "./types.ts";

/**
 * A YAML value in JSON's types: maps are objects with string keys, and integers are numbers unless that would lose
 * precision.
 */
export type PlainYaml = string | number | bigint | boolean | null | PlainYaml[] | { [key: string]: PlainYaml };

/**
 * Converts a value to JSON's types. Objects have no prototype, so that a key such as `constructor` exists only if the
 * document contains it.
 */
export function plainYaml(value: YamlValue): PlainYaml {
	if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : value;
	if (typeof value !== "object" || value === null) return value;
	if (Array.isArray(value)) return value.map(plainYaml);

	const object = Object.create(null) as { [key: string]: PlainYaml };
	for (const [key, item] of value as ReadonlyMap<YamlValue, YamlValue>) object[String(key)] = plainYaml(item);
	return object;
}
