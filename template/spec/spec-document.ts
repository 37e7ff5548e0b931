import type { PlainYaml } from "../../lib/yaml/index.ts";

/**
 * A value in a spec (a file with test cases), in two forms. `value` is parsed as normal YAML. `written` has the same
 * structure, but keeps every scalar as the string that was written, so that text fields such as `010` or `1.10` are not
 * turned into numbers.
 */
export interface SpecValue {
	readonly value: PlainYaml | undefined;
	readonly written: PlainYaml | undefined;
}

export type PlainMap = Readonly<Record<string, PlainYaml>>;

/** Parses YAML, which includes JSON. Error: `YAML_INVALID`, whose message contains `name` and the line number. */
export async function parseSpecText(text: string, name: string): Promise<SpecValue> {
	const { plainYaml, readYaml } = await import("../../lib/yaml/index.ts");
	return {
		value: plainYaml(readYaml(text, { name })),
		written: plainYaml(readYaml(text, { name, scalars: "source" })),
	};
}

export function isMap(value: unknown): value is PlainMap {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns a member of a map or list. */
export function member({ value, written }: SpecValue, key: string | number): SpecValue {
	const get = (container: PlainYaml | undefined) =>
		typeof container === "object" && container !== null
			? (container as unknown as Readonly<Record<string | number, PlainYaml>>)[key]
			: undefined;
	return { value: get(value), written: get(written) };
}
