import type { PlainYaml } from "../../lib/yaml/index.ts";

/**
 * A value in a spec. `written` is the same value with every scalar exactly as it was written (`010`, `1.10`), for
 * fields that contain text.
 */
export interface SpecValue {
	readonly value: PlainYaml | undefined;
	readonly written: PlainYaml | undefined;
}

export type PlainMap = Readonly<Record<string, PlainYaml>>;

/** Reads YAML, which includes JSON. Errors: `YAML_INVALID`, with the name and the line. */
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
