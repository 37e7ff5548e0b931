import type { Cursor } from "./cursor.ts";
import type { Fail } from "./error.ts";
import { parsePlainScalar, type YamlRules, type YamlScalar } from "./scalar.ts";

/**
 * A parsed YAML value. Integers are `bigint` and floats are `number`, so that `8` and `8.0` differ and long integers
 * keep all their digits.
 */
export type YamlValue = YamlScalar | readonly YamlValue[] | YamlMap;
export interface YamlMap extends ReadonlyMap<YamlScalar, YamlValue> {}

export interface ValueOptions {
	/**
	 * The version of Go's yaml library whose rules apply. Docker Compose uses `v3` (default): `yes`, `no`, `on` and `off`
	 * are strings, duplicate keys are rejected, and a map's own keys override merged ones. consul-template uses `v2`:
	 * those words are booleans, and the last duplicate key wins.
	 */
	readonly rules?: YamlRules;
	/** With `source`, every scalar that is not null is returned as written: `010`, `1.10`. */
	readonly scalars?: "typed" | "source";
}

/**
 * The properties before a value: its anchor (`&name`) and its tag (`!!int`, stored without the prefix of YAML's
 * built-in types).
 */
export interface Properties {
	readonly anchor?: string | undefined;
	readonly tag?: string | undefined;
}

/** Maximum nesting of lists and maps. Deeper documents are rejected, so that they cannot overflow the stack. */
const yamlDepthMax = 1_000;

/**
 * Limits how much aliases can expand a document, to guard against "billion laughs" attacks. In total, aliases may
 * repeat at most `aliasedValuesMax` values, and at most `aliasRatioMax` times the number of values that are written out
 * in the text.
 */
const aliasedValuesMax = 400_000;
const aliasRatioMax = 99;
/** Up to this number of repeated values, the ratio is not checked. */
const aliasedValuesAlwaysAllowed = 1000;

/** A value and its size, which is 1 plus the number of all values nested in it. */
interface SizedValue {
	readonly value: YamlValue;
	readonly size: number;
}

/** Creates the values of one document, and remembers anchored values for aliases. */
export class Values {
	readonly rules: YamlRules;
	readonly #keepsSourceText: boolean;
	readonly #fail: Fail;
	#depth = 0;
	/**
	 * The anchored values. An entry is undefined while its value is being read. The map is created lazily, because a text
	 * can contain many documents.
	 */
	#anchored: Map<string, SizedValue | undefined> | undefined;
	/** The number of values so far, including those that aliases repeat. */
	#valueCount = 0;
	/** The number of values that aliases have repeated so far. */
	#aliasedCount = 0;

	constructor({ rules = "v3", scalars = "typed" }: ValueOptions, cursor: Cursor) {
		this.rules = rules;
		this.#keepsSourceText = scalars === "source";
		this.#fail = cursor.fail;
	}

	/**
	 * Returns the value of a scalar. `isPlain` means that it was written without quotes. In all methods, `at` is the
	 * position in the text at which to report errors.
	 */
	scalar(text: string, isPlain: boolean, properties: Properties | undefined, at: number): YamlScalar {
		this.#valueCount++;
		if (properties === undefined) return isPlain ? this.#parsePlain(text) : text;
		const value = this.#parseTagged(text, isPlain, properties.tag, at);
		if (properties.anchor !== undefined) this.#setAnchor(properties.anchor, { value, size: 1 });
		return value;
	}

	/** Begins a list or map. Returns the number of values before it, which must be passed to `close`. */
	open(properties: Properties | undefined, at: number): number {
		if (++this.#depth > yamlDepthMax) this.#fail(at, `nested deeper than ${yamlDepthMax} levels`);
		if (properties?.anchor !== undefined) this.#setAnchor(properties.anchor, undefined);
		return this.#valueCount++;
	}

	/** Ends a list or map, and records it under its anchor if it has one. */
	close<Value extends YamlValue>(value: Value, properties: Properties | undefined, countAtOpen: number): Value {
		this.#depth--;
		if (properties?.anchor !== undefined)
			this.#setAnchor(properties.anchor, { value, size: this.#valueCount - countAtOpen });
		return value;
	}

	/** Returns the value that the alias `*name` refers to. */
	alias(name: string, at: number): YamlValue {
		const found = this.#anchored?.get(name);
		if (found === undefined) {
			return this.#fail(
				at,
				this.#anchored?.has(name) === true
					? `anchor '${name}' value contains itself`
					: `unknown anchor '${name}' referenced`,
			);
		}

		this.#valueCount += found.size;
		this.#aliasedCount += found.size;

		const writtenCount = this.#valueCount - this.#aliasedCount;
		const limit = Math.max(aliasedValuesAlwaysAllowed, Math.min(aliasedValuesMax, aliasRatioMax * writtenCount));
		if (this.#aliasedCount > limit) this.#fail(at, "document contains excessive aliasing");
		return found.value;
	}

	#setAnchor(name: string, sized: SizedValue | undefined): void {
		this.#anchored ??= new Map();
		this.#anchored.set(name, sized);
	}

	#parsePlain(text: string): YamlScalar {
		const value = parsePlainScalar(text, this.rules);
		return this.#keepsSourceText && value !== null ? text : value;
	}

	#parseTagged(text: string, isPlain: boolean, tag: string | undefined, at: number): YamlScalar {
		if (tag === undefined || (tag === "!" && this.rules === "v3")) return isPlain ? this.#parsePlain(text) : text;
		if (tag === "binary") return this.#decodeBinary(text, at);
		if (!/^(?:null|bool|int|float)$/.test(tag)) return text;

		const value = parsePlainScalar(text, this.rules);
		const kind = typeTag(value);
		if (kind === "int" && tag === "float") return Number(value);
		if (kind !== tag) this.#fail(at, `cannot decode !!${kind} \`${text}\` as a !!${tag}`);
		return value;
	}

	#decodeBinary(text: string, at: number): string {
		try {
			const characters = atob(text);
			const bytes = new Uint8Array(characters.length);
			for (let index = 0; index < bytes.length; index++) bytes[index] = characters.charCodeAt(index);
			return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
		} catch {
			return this.#fail(at, "!!binary value is not UTF-8 text in base64");
		}
	}
}

function typeTag(value: YamlScalar): string {
	if (value === null) return "null";
	const kinds: Readonly<Record<string, string>> = { bigint: "int", number: "float", boolean: "bool" };
	return kinds[typeof value] ?? "str";
}
