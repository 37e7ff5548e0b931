import { tryParseDurationMs } from "../../lib/duration.ts";
import { type ConfigNode, type Field, field, invalidValue } from "../../lib/hcl/index.ts";
import { isCidr } from "../../lib/net/ip-networks.ts";

/**
 * Defines a configuration field whose value must have exactly the right type, because Consul does not convert between
 * strings and numbers. A list with one element counts as that element. (The fields in `lib/hcl`, by contrast, are as
 * lenient as consul-template.)
 */
function strict<Value>(decode: (node: ConfigNode) => Value | undefined, expected: string): Field<Value> {
	return field.custom((node, path) => {
		const [only, ...more] = node.kind === "list" ? node.items : [node];
		const value = only === undefined || more.length > 0 ? undefined : decode(only);
		if (value === undefined) throw invalidValue(node, path, `${expected}${quotesAdvice(only, decode)}`);
		return value;
	});
}

/**
 * If adding or removing quotes would make the value valid, returns a hint with the correct spelling. Otherwise returns
 * an empty string.
 */
function quotesAdvice(node: ConfigNode | undefined, decode: (node: ConfigNode) => unknown): string {
	const toggled = node && toggleQuotes(node);
	if (toggled === undefined || decode(toggled) === undefined) return "";

	if (toggled.kind === "string") return `; use ${JSON.stringify(toggled.value)}`;
	return `; use ${toggled.kind === "number" ? toggled.text : toggled.value}`;
}

function toggleQuotes(node: ConfigNode): (ConfigNode & { readonly kind: "string" | "number" | "bool" }) | undefined {
	const { at } = node;
	if (node.kind === "number") return { kind: "string", value: node.text, at };
	if (node.kind === "bool") return { kind: "string", value: String(node.value), at };
	if (node.kind !== "string") return undefined;

	const text = node.value.trim().toLowerCase();
	if (text === "true" || text === "false") return { kind: "bool", value: text === "true", at };
	return /^-?\d+(?:\.\d+)?$/.test(text) ? { kind: "number", value: Number(text), text, at } : undefined;
}

export const text = strict((node) => (node.kind === "string" ? node.value : undefined), "a string");

export const bool = strict((node) => (node.kind === "bool" ? node.value : undefined), "true or false");

export const number = strict((node) => (node.kind === "number" ? node.value : undefined), "a number");

export const positive = strict(
	(node) => (node.kind === "number" && node.value > 0 ? node.value : undefined),
	"a number above 0",
);

export const fraction = strict(
	(node) => (node.kind === "number" && node.value >= 0 && node.value < 1 ? node.value : undefined),
	"a number that is at least 0 and less than 1, such as 0.3",
);

export const int = strict(
	(node) => (node.kind === "number" && Number.isSafeInteger(node.value) ? node.value : undefined),
	"a whole number",
);

/** A whole number of 0 or more. */
export const count = intBetween(0, Number.MAX_SAFE_INTEGER, "a whole number of 0 or more");

export function intBetween(min: number, max: number, expected: string): Field<number> {
	return strict((node) => {
		const isInRange =
			node.kind === "number" && Number.isSafeInteger(node.value) && node.value >= min && node.value <= max;
		return isInRange ? node.value : undefined;
	}, expected);
}

/** The value of `performance.front_threads`, which is accepted but has no effect. */
export const frontThreads: Field<number | "auto"> = strict((node) => {
	if (node.kind === "string") return node.value === "auto" ? "auto" : undefined;
	const isCount = node.kind === "number" && Number.isSafeInteger(node.value) && node.value >= 0 && node.value <= 64;
	return isCount ? node.value : undefined;
}, '"auto" or a whole number from 0 to 64');

/**
 * A duration in Go's syntax, converted to milliseconds. Negative durations are rejected, because they make no sense for
 * any key.
 */
export const durationMs = strict((node) => {
	const parsed = node.kind === "string" ? tryParseDurationMs(node.value.trim()) : undefined;
	return parsed === undefined || parsed < 0 ? undefined : parsed;
}, 'a duration such as "10s" or "1m30s"');

/**
 * A duration in a check definition. It is like `durationMs`, but an empty string means 0. Negative durations are
 * accepted here and rejected later, with an error that identifies the check.
 */
export const checkDurationMs = strict((node) => {
	if (node.kind !== "string") return undefined;
	return node.value === "" ? 0 : tryParseDurationMs(node.value);
}, 'a duration such as "10s" or "1m30s"');

/** A list of strings. */
export const texts: Field<readonly string[]> = field.custom(textList);

function textList(node: ConfigNode, path: string): readonly string[] {
	if (node.kind !== "list") {
		const advice = node.kind === "string" ? `; use [${JSON.stringify(node.value)}]` : ', such as ["a", "b"]';
		throw invalidValue(node, path, `a list of strings${advice}`);
	}
	return node.items.map((item) => text.decode([{ key: path, at: item.at, value: item }], path));
}

/** A list of strings. A single string counts as a list with one element. */
export const textOrTexts: Field<readonly string[]> = field.custom((node, path) =>
	node.kind === "string" ? [node.value] : textList(node, path),
);

/** A list of networks such as `10.0.0.0/8`. */
export const networks: Field<readonly string[]> = field.custom((node, path) => {
	if (node.kind !== "list") throw invalidValue(node, path, 'a list of networks, as in ["10.0.0.0/8"]');
	return node.items.map((item) => {
		const network = item.kind === "string" ? item.value.trim() : "";
		if (!isCidr(network)) throw invalidValue(item, path, "a network such as 10.0.0.0/8");
		return network;
	});
});

/** A map of names to strings. Repeated blocks are merged. */
export const textMap: Field<Readonly<Record<string, string>>> = {
	decode(entries, path) {
		const map: Record<string, string> = Object.create(null);
		for (const { value } of entries) {
			const objects = value.kind === "list" ? value.items : [value];
			for (const object of objects) {
				if (object.kind !== "object") throw invalidValue(object, path, `a block, as in ${path} { name = "text" }`);
				for (const entry of object.entries) {
					map[entry.key] = entry.value.kind === "null" ? "" : text.decode([entry], `${path}.${entry.key}`);
				}
			}
		}
		return map;
	},
};
