import { compareUtf8 } from "../../lib/json/index.ts";
import {
	nomadServiceDependency,
	nomadServicesDependency,
	type Variable,
	type VariableMeta,
	variableDependency,
	variableExistsDependency,
	variableListDependency,
} from "../dependencies/nomad.ts";
import {
	type GoType,
	type GoValue,
	goFunc,
	goMethod,
	goPointer,
	int64Type,
	intType,
	mapOf,
	namedType,
	stringType,
	structType,
	uint64Type,
} from "../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";
import { formatTime } from "./go-time.ts";
import { jsonString } from "./json.ts";
import { serviceTagsType } from "./record-types.ts";
import { timeType } from "./sprig/dates.ts";

/**
 * The Go types in this file mirror those of consul-template, so that templates see the same fields and methods. This
 * one is a time in nanoseconds.
 */
const nanoTimeType = namedType("dependency.nanoTime", int64Type, {
	String: goMethod("func() string", (ns: number) => formatTime(ns / 1e6, "2006-01-02 15:04:05.999999999 -0700 MST")),
	Time: goMethod("func() Time", (ns: number) => ({ ms: ns / 1e6 }), { Time: timeType }),
});

const metaFields = {
	Namespace: stringType,
	Path: stringType,
	CreateIndex: uint64Type,
	ModifyIndex: uint64Type,
	CreateTime: nanoTimeType,
	ModifyTime: nanoTimeType,
};
const metaType = structType("dependency.NomadVarMeta", metaFields, {
	String: goMethod("func() string", ({ Path }: VariableMeta) => Path),
});

/** One key and value of a Nomad variable. */
interface Item {
	readonly Key: string;
	readonly Value: string;
	readonly parent: Variable;
}
type Items = ReadonlyMap<string, Item>;

/** Returns the `Metadata` and `Parent` methods, which give access to the variable that a value belongs to. */
function parentMethods<T>(parentOf: (value: T) => Variable | undefined) {
	return {
		Metadata: goMethod("func() *Meta", parentOf, { Meta: metaType }),
		Parent: goMethod("func() any", (value: T): GoValue => {
			const parent = parentOf(value);
			return goPointer(variableType, parent && { ...parent, Items: toItems(parent) });
		}),
	};
}

const itemType = structType(
	"dependency.NomadVarItem",
	{ Key: stringType, Value: stringType },
	{
		...parentMethods(({ parent }: Item) => parent),
		String: goMethod("func() string", ({ Value = "" }: Partial<Item>) => Value),
		MarshalJSON: goMethod("func() string", ({ Value = "" }: Partial<Item>) => jsonString(Value)),
	},
);

const itemsType = namedType("dependency.NomadVarItems", mapOf(stringType, itemType), {
	...parentMethods((items: Items) => [...items.values()][0]?.parent),
	Keys: goMethod("func() []string", (items: Items) => [...items.keys()]),
	Values: goMethod("func() []string", (items: Items) => [...items.values()].map(({ Value }) => Value)),
	Tuples: goMethod("func() []Tuple", (items: Items) => [...items].map(([K, { Value }]) => ({ K, V: Value })), {
		Tuple: structType("", { K: stringType, V: stringType }),
	}),
	ItemsMap: goMethod(
		"func() map[string]any",
		(items: Items) => new Map([...items].map(([key, { Value }]) => [key, Value])),
	),
});

const variableType: GoType = structType(
	"dependency.NomadVariable",
	{ ...metaFields, Items: itemsType },
	{ Metadata: goMethod("func() *Meta", (variable: VariableMeta) => variable, { Meta: metaType }) },
);

const types = {
	Items: itemsType,
	Meta: metaType,
	Snippet: structType("dependency.NomadServicesSnippet", { Name: stringType, Tags: serviceTagsType }),
	Service: structType("dependency.NomadService", {
		ID: stringType,
		Name: stringType,
		Node: stringType,
		Address: stringType,
		Port: intType,
		Datacenter: stringType,
		Tags: serviceTagsType,
		JobID: stringType,
		AllocID: stringType,
	}),
};

function toItems(parent: Variable): Items {
	const entries = Object.entries(parent.Items ?? {}).sort(([a], [b]) => compareUtf8(a, b));
	return new Map(entries.map(([Key, Value]) => [Key, { Key, Value, parent }]));
}

/** Returns the functions for Nomad's variables and services. */
export function nomadFunctions(context: FunctionContext): FunctionFamily {
	const fn = (signature: string, call: (...raw: never[]) => unknown) => goFunc(signature, call, types);

	const waitForEntries = true;
	const acceptEmptyList = false;
	const listFunction = (waitsUntilNonEmpty: boolean) =>
		fn("func(...string) ([]*Meta, error)", (prefix = "", ...more: string[]) => {
			if (more.length > 0) throw new Error("nomadVarList takes either a single prefix or none");
			return context.data(variableListDependency(prefix, waitsUntilNonEmpty)) ?? [];
		});

	return {
		nomadVar: fn("func(string) (Items, error)", (path: string) => {
			const variable = path === "" ? undefined : (context.data(variableDependency(path)) as Variable | undefined);
			return variable === undefined ? new Map() : toItems(variable);
		}),
		nomadVarExists: fn(
			"func(string) (bool, error)",
			(path: string) => path !== "" && context.data(variableExistsDependency(path)) === true,
		),
		nomadVarList: listFunction(acceptEmptyList),
		nomadVarListSafe: listFunction(waitForEntries),
		nomadServices: fn(
			"func(...string) ([]*Snippet, error)",
			(...parts: string[]) => context.data(nomadServicesDependency(parts.join(""))) ?? [],
		),
		nomadService: fn("func(...any) ([]*Service, error)", (...args: GoValue[]) => {
			const [count, key] = args;
			const name = args.at(-1);
			const selectsSubset = args.length === 3 && Number.isInteger(count) && typeof key === "string";
			if (typeof name !== "string" || !(selectsSubset || args.length === 1)) {
				throw new Error("expected arguments <service> or <count> <key> <service>");
			}
			return context.data(nomadServiceDependency(name, selectsSubset ? `${count as number}|${key}` : undefined)) ?? [];
		}),
	};
}
