import type { KeyPairRecord, ServiceInstanceRecord } from "../dependencies/index.ts";
import { anySliceType, type GoValue, goFunc, goMap, goSignature, intType } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { recordTypes } from "./record-types.ts";
import { fieldValue, numberValue, sliceElements, stringValue, typeName } from "./values.ts";

const byMetaType = goSignature(
	"func(string, []*dependency.HealthService) (map[string][]*dependency.HealthService, error)",
	recordTypes,
);

/**
 * Functions that group the items of a list into a map. Go iterates over maps in key order in templates, so the groups
 * come out sorted.
 */
export const groupingFunctions: FunctionFamily = {
	byKey: goFunc(
		"func([]*dependency.KeyPair) (map[string]map[string]*dependency.KeyPair, error)",
		(pairs: readonly KeyPairRecord[]) => {
			const groups = new Map<string, Map<string, KeyPairRecord>>();
			for (const pair of pairs ?? []) {
				const slash = pair.Key.indexOf("/");
				if (slash < 0) continue;
				const rest = pair.Key.slice(slash + 1);
				getOrCreateGroup(groups, pair.Key.slice(0, slash), () => new Map()).set(rest, { ...pair, Key: rest });
			}
			return groups;
		},
		recordTypes,
	),
	byTag: goFunc("func(any) (map[string][]any, error)", (list: GoValue) => {
		const groups = new Map<string, GoValue[]>();
		for (const item of checkedItems("byTag", list, ["[]*dependency.CatalogSnippet", "[]*dependency.HealthService"])) {
			for (const tag of sliceElements(fieldValue(item, "Tags")) ?? []) {
				getOrCreateGroup(groups, stringValue(tag) ?? "", () => []).push(item);
			}
		}
		return groups;
	}),
	byPort: goFunc("func(any) (any, error)", (list: GoValue) => {
		const groups = new Map<number, GoValue[]>();
		for (const item of checkedItems("byPort", list, ["[]*dependency.HealthService"])) {
			getOrCreateGroup(groups, Number(numberValue(fieldValue(item, "Port")) ?? 0), () => []).push(item);
		}
		return goMap(intType, anySliceType, groups);
	}),
	byMeta: goFunc(byMetaType, (keys: string, list: readonly ServiceInstanceRecord[]) => {
		const groups = new Map<string, ServiceInstanceRecord[]>();
		const parsedKeys = keys.split(",").map((key) => key.split("|"));
		for (const item of list ?? []) {
			const name = parsedKeys.map((key) => metaGroupName(key, item.ServiceMeta ?? {})).join("_");
			getOrCreateGroup(groups, name, () => []).push(item);
		}
		return groups;
	}),
};

/** Returns the elements of the list. Throws if it does not have one of the given Go types. */
function checkedItems(name: string, list: GoValue, types: readonly string[]): readonly GoValue[] {
	if (list === null || list === undefined) return [];
	const items = sliceElements(list);
	if (items === undefined || !types.includes(typeName(list)))
		throw new Error(`${name}: wrong argument type ${typeName(list)}`);
	return items;
}

function getOrCreateGroup<Key, Group>(groups: Map<Key, Group>, key: Key, make: () => Group): Group {
	let group = groups.get(key);
	if (group === undefined) {
		group = make();
		groups.set(key, group);
	}
	return group;
}

/**
 * Returns the part of a group's name that comes from one metadata key, which is `KEY` or `KEY|int`, split at the bar.
 * Numbers are padded with zeros, so that the groups sort numerically.
 */
function metaGroupName([name = "", kind]: readonly string[], meta: Readonly<Record<string, string>>): string {
	const hasKey = Object.hasOwn(meta, name);
	const value = (hasKey ? meta[name] : undefined) ?? "";

	if (kind === "int") {
		const digits = value === "" ? "0" : value;
		if (!/^[+-]?\d+$/.test(digits)) {
			throw new Error(
				`cannot parse ${value} as number : strconv.Atoi: parsing ${JSON.stringify(value)}: invalid syntax`,
			);
		}
		return zeroPad(Number(digits));
	}

	const text = hasKey ? value : `_no_${name}_`;
	return text.replace(/[^A-Za-z0-9_-]/g, "_");
}

/** Formats like Go's `%05d`, in which the sign counts as one of the five characters. */
function zeroPad(value: number): string {
	return value < 0 ? `-${String(-value).padStart(4, "0")}` : String(value).padStart(5, "0");
}
