/** A position in a file; line and column start at 1. */
export interface Position {
	readonly file: string;
	readonly line: number;
	readonly column: number;
}

/** A value in a configuration file of either syntax, with its position. */
export type ConfigNode =
	| { readonly kind: "string"; readonly value: string; readonly at: Position }
	| { readonly kind: "number"; readonly value: number; readonly text: string; readonly at: Position }
	| { readonly kind: "bool"; readonly value: boolean; readonly at: Position }
	/** Exists only in JSON. */
	| { readonly kind: "null"; readonly at: Position }
	| { readonly kind: "list"; readonly items: readonly ConfigNode[]; readonly at: Position }
	| ConfigObject;

/**
 * `{ ... }`, the body of a block, or a whole file. The same key can occur several times; the schema combines repeated
 * blocks.
 */
export interface ConfigObject {
	readonly kind: "object";
	/**
	 * The entries in the file's order. `key "label" { }` is the entry `key`, whose value is an object with the single
	 * entry `label`.
	 */
	readonly entries: readonly ConfigEntry[];
	readonly at: Position;
}

export interface ConfigEntry {
	readonly key: string;
	/** Position of the key. */
	readonly at: Position;
	readonly value: ConfigNode;
}

/**
 * Returns the value as plain data: numbers, strings, booleans, null, arrays and objects. If a key occurs several times
 * and all its values are objects, the result is an array of them; otherwise the last value is used.
 */
export function plainValue(node: ConfigNode): unknown {
	switch (node.kind) {
		case "string":
		case "number":
		case "bool":
			return node.value;
		case "null":
			return null;
		case "list":
			return node.items.map(plainValue);
		case "object":
			return plainObject(node);
	}
}

function plainObject(node: ConfigObject): Record<string, unknown> {
	const valuesByKey = new Map<string, ConfigNode[]>();
	for (const { key, value } of node.entries) {
		const existing = valuesByKey.get(key);
		if (existing === undefined) valuesByKey.set(key, [value]);
		else existing.push(value);
	}

	const plain: Record<string, unknown> = Object.create(null);
	for (const [key, values] of valuesByKey) {
		const repeatedBlock = values.length > 1 && values.every((value) => value.kind === "object");
		plain[key] = repeatedBlock ? values.map(plainValue) : plainValue(values.at(-1) as ConfigNode);
	}
	return plain;
}
