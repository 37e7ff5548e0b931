import { isIP } from "node:net";
import { compareUtf8 } from "../../../lib/json/index.ts";
import {
	hostAddressDependency,
	type KeyPairRecord,
	type ServiceInstanceRecord,
	type ServiceNameRecord,
} from "../../dependencies/index.ts";
import {
	type GoValue,
	goFunc,
	goPointer,
	goValue,
	intType,
	pointerTo,
	rawOf,
	type StructType,
	sliceOf,
	stringType,
	structType,
	typeOf,
} from "../../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "../context.ts";
import { recordTypes } from "../record-types.ts";
import { elementsOf, textMap, textOf, typeName } from "../values.ts";
import { type AddressKind, connectionOf, hostPort, splitHostPort } from "./addresses.ts";
import { hostNames, type Named, type NameRule, uniqueNames } from "./names.ts";
import { hasRoute, mayServe } from "./protected.ts";
import { quotes } from "./quoting.ts";
import { reported, targetOf } from "./targets.ts";

/**
 * Returns a record type with additional string fields at the end. The type has no methods, so that loops over such
 * records can be cached.
 */
function extended(type: StructType, ...names: readonly string[]): StructType {
	const fields = [...type.fields.values()].map((field) => [field.name, field.type] as const);
	return structType(type.text, Object.fromEntries([...fields, ...names.map((name) => [name, stringType] as const)]));
}

const serviceType = extended(recordTypes["dependency.CatalogSnippet"], "SafeName");
const instanceType = extended(recordTypes["dependency.HealthService"], "SafeName", "HostPort");
const pairType = extended(recordTypes["dependency.KeyPair"], "SafeName");
const itemType = structType("disco.Item", { Key: stringType, Value: stringType, SafeName: stringType });
const endpointType = structType("disco.Endpoint", { Address: stringType, Port: intType, HostPort: stringType });

/** A record that has the additional fields of its extended type. */
type Extended = Readonly<Record<string, unknown>>;

/**
 * Returns a function that adds fields to a record. It returns the same object for the same data, so that a loop can
 * cache its output.
 */
function createExtender(): (target: string, record: object, added: Readonly<Record<string, string>>) => Extended {
	/** The extended records, keyed by the original record. */
	const known = new WeakMap<object, Map<string, Extended>>();

	return (target, record, added) => {
		const id = `${target} ${Object.values(added).join(" ")}`;
		const byId = known.get(record) ?? new Map<string, Extended>();
		known.set(record, byId);

		const made = byId.get(id) ?? { ...record, ...added };
		byId.set(id, made);
		return made;
	};
}

/**
 * Returns `entriesFor` and `endpointFor`. They filter data down to what a target can parse, because other people write
 * that data and it cannot be trusted to be valid.
 */
export function entryFunctions(context: FunctionContext): FunctionFamily {
	const extend = createExtender();

	/** Adds a `SafeName` to each entry, and skips entries that the target cannot represent. */
	function named<Entry extends object>(
		target: string,
		rule: NameRule,
		entries: readonly Entry[],
		describe: (entry: Entry) => Named & { readonly what: string; readonly added?: Readonly<Record<string, string>> },
	): Extended[] {
		const described = entries.map(describe);
		const written = uniqueNames(rule, described);

		return entries.flatMap((entry, at) => {
			const { name, what, added } = described[at] as ReturnType<typeof describe>;
			const { safe, clashes } = written[at] as (typeof written)[number];

			if (clashes && targetOf(target).omitsClashes === true) {
				context.warnOnce(`${target}: ${what} is left out because another entry in this file has the same name`);
				return [];
			}
			if (clashes || (safe !== name && reported.has(rule))) {
				context.warnOnce(`${target}: ${what} is written as ${safe}`);
			}

			return [extend(target, entry, { SafeName: safe, ...added })];
		});
	}

	/** Cached results by list and target. Only results that depend on no other data are cached. */
	const lists = new WeakMap<object, Map<string, GoValue>>();

	function remembered(target: string, list: object, make: () => GoValue): GoValue {
		const byTarget = lists.get(list) ?? new Map<string, GoValue>();
		lists.set(list, byTarget);
		const made = byTarget.get(target) ?? make();
		byTarget.set(target, made);
		return made;
	}

	function services(target: string, list: readonly ServiceNameRecord[]): GoValue {
		const entries = named(target, targetOf(target).services, list, ({ Name }) => ({
			name: Name,
			what: `service ${JSON.stringify(Name)}`,
		}));

		// A proxy that uses the first match must find "shop.api." before "shop.".
		if (targetOf(target).services === hostNames) entries.sort(byLabels);
		return goValue(sliceOf(pointerTo(serviceType)), entries);
	}

	/**
	 * Returns the address to write, or the reason why it cannot be used. Returns undefined while the host name is being
	 * resolved.
	 */
	function connect(kind: AddressKind, address: string, port: number) {
		const connection = connectionOf(kind, address, port);
		if ("problem" in connection || kind !== "resolved" || isIP(address) !== 0) return connection;

		const host = context.data(hostAddressDependency(address)) as string | undefined;
		if (host === undefined) return undefined;
		return host === "" ? { problem: `address ${JSON.stringify(address)} does not resolve` } : { host, port };
	}

	function instances(target: string, list: readonly ServiceInstanceRecord[]): GoValue {
		const { address, serves, instances: rule } = targetOf(target);
		const places = new Map<ServiceInstanceRecord, string>();
		const describe = ({ ID = "", Name = "", Node = "" }: Partial<ServiceInstanceRecord>) =>
			`instance ${JSON.stringify(ID)} of service ${JSON.stringify(Name)} on node ${JSON.stringify(Node)}`;

		for (const instance of list) {
			const leaveOut = (reason: string) => context.warnOnce(`${target}: ${describe(instance)} is left out: ${reason}`);
			if (serves === true && !mayServe(instance, context.data, leaveOut)) continue;

			// Test fixtures may omit fields.
			const connection = connect(address, instance.Address ?? "", instance.Port ?? 0);
			if (connection === undefined) continue;
			if ("problem" in connection) leaveOut(connection.problem);
			else places.set(instance, hostPort(connection.host, connection.port));
		}

		const entries = named(target, rule, [...places.keys()], (instance) => ({
			name: instance.ID ?? "",
			distinction: instance.Node ?? "",
			what: describe(instance),
			added: { HostPort: places.get(instance) ?? "" },
		}));
		return goValue(sliceOf(pointerTo(instanceType)), entries);
	}

	function isWritable(target: string, key: string, value: string): boolean {
		const { quote } = targetOf(target);
		if (quote === undefined) return true;

		try {
			quotes[quote](value);
			return true;
		} catch (error) {
			context.warnOnce(`${target}: key ${JSON.stringify(key)} is left out: ${(error as Error).message}`);
			return false;
		}
	}

	function pairs<Pair extends { readonly Key: string; readonly Value: string }>(
		target: string,
		type: StructType,
		list: readonly Pair[],
	): GoValue {
		const { keys, nests } = targetOf(target);
		const dirs = nests === true ? new Set(list.flatMap(({ Key }) => dirsOf(Key))) : new Set();

		const writable = list.filter(({ Key, Value }) => {
			if (Key === "" || Key.endsWith("/") || !isWritable(target, Key, Value)) return false;
			if (!dirs.has(Key)) return true;
			context.warnOnce(`${target}: key ${JSON.stringify(Key)} is left out because other keys are nested under it`);
			return false;
		});

		const entries = named(target, keys, writable, ({ Key }) => ({ name: Key, what: `key ${JSON.stringify(Key)}` }));
		if (nests !== true || type !== pairType) return goValue(sliceOf(pointerTo(type)), entries);

		const renamed = entries.map(({ SafeName, ...pair }) => ({ ...pair, Key: SafeName }));
		return goValue(sliceOf(pointerTo(recordTypes["dependency.KeyPair"])), renamed);
	}

	return {
		entriesFor: goFunc("func(string, any) (any, error)", (target: string, list: GoValue) => {
			const { address, serves } = targetOf(target);
			const { elem, raw } = listOf(list);

			switch (elem) {
				case "<nil>":
					return [];
				case "*dependency.CatalogSnippet":
					return remembered(target, raw, () => services(target, raw as readonly ServiceNameRecord[]));
				case "*dependency.HealthService": {
					const records = raw as readonly ServiceInstanceRecord[];
					const looksUp = address === "resolved" && records.some(({ Address }) => isIP(Address ?? "") === 0);
					const needsData = looksUp || (serves === true && records.some(hasRoute));
					return needsData ? instances(target, records) : remembered(target, raw, () => instances(target, records));
				}
				case "*dependency.KeyPair":
					return pairs(target, pairType, raw as readonly KeyPairRecord[]);
			}

			const map = typeOf(list)?.kind === "map" ? textMap(list) : undefined;
			if (map === undefined) throw new Error(`entriesFor: wrong argument type ${typeName(list)}`);
			const items = [...map].map(([Key, value]) => ({ Key, Value: textOf(value) ?? String(rawOf(value)) }));
			return pairs(target, itemType, items);
		}),

		endpointFor: goFunc("func(string, string) (any, error)", (target: string, text: string) => {
			const { address } = targetOf(target);
			const place = splitHostPort(text.trim());
			const connection =
				place === undefined ? { problem: "expected ADDRESS:PORT" } : connect(address, place.host, place.port);

			if (connection === undefined) return null;
			if ("problem" in connection) {
				context.warnOnce(`${target}: ${JSON.stringify(text)} is left out: ${connection.problem}`);
				return null;
			}

			const { host, port } = connection;
			return goPointer(endpointType, { Address: host, Port: port, HostPort: hostPort(host, port) });
		}),
	};
}

/** Returns the records of a list and the name of their type. The name is `<nil>` for an empty, untyped list. */
function listOf(list: GoValue): { readonly elem: string; readonly raw: readonly object[] } {
	const elements = list === null || list === undefined ? [] : elementsOf(list);
	if (elements === undefined) return { elem: "", raw: [] };

	const type = typeOf(list);
	const elem = type?.kind === "slice" && type.elem.kind === "pointer" ? type.elem.text : typeName(elements[0]);
	const raw = type?.kind === "slice" && type.elem.kind === "pointer" ? rawOf(list) : elements.map(rawOf);
	return { elem, raw: (raw ?? []) as readonly object[] };
}

/** Returns the parent directories of a key: `a` and `a/b` for `a/b/c`. */
function dirsOf(key: string): readonly string[] {
	return [...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index));
}

/** Compares names label by label, ignoring case. A name comes before any name that is a prefix of it. */
function byLabels(a: Extended, b: Extended): number {
	const [left, right] = [a, b].map(({ SafeName }) => String(SafeName).toLowerCase().split("."));
	for (const [at, label] of (left ?? []).entries()) {
		const other = right?.[at];
		if (other === undefined) return -1;
		if (label !== other) return compareUtf8(label, other);
	}
	return (left?.length ?? 0) < (right?.length ?? 0) ? 1 : 0;
}
