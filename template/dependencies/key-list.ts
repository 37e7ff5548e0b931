import { kvBytes } from "../../client/index.ts";
import { redacted } from "../../lib/secrets/redactor.ts";
import type { KvPair } from "../../protocol/api/index.ts";
import { bytesToText } from "../gotmpl/index.ts";
import { type Dependency, toFetched, withDatacenter } from "./dependency.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";
import type { KeyPairRecord } from "./records.ts";
import { secretTexts } from "./secret-texts.ts";

const grammar = buildGrammar(argumentSyntax.key, argumentSyntax.query, argumentSyntax.datacenter);

/**
 * Reads all pairs whose key starts with a prefix, for `ls` and `tree`. The prefix is matched as a plain string, not as
 * a directory. Error: `DEPENDENCY_FORMAT`.
 */
export function keyListDependency(text: string): Dependency {
	return createKeyListDependency("kv.list", text, (pairs) => pairs);
}

/**
 * Like `keyListDependency`, but for `safeLs` (`children`) and `safeTree` (`descendants`). It has no value while the
 * function's result would be empty, so the template waits. Error: `DEPENDENCY_FORMAT`.
 */
export function safeKeyListDependency(text: string, part: "children" | "descendants"): Dependency {
	const selectVisible = part === "children" ? directChildren : descendants;
	return createKeyListDependency(`kv.list.${part}`, text, (pairs) =>
		selectVisible(pairs).length === 0 ? undefined : pairs,
	);
}

function createKeyListDependency(
	kind: "kv.list" | "kv.list.children" | "kv.list.descendants",
	text: string,
	toValue: (pairs: readonly KeyPairRecord[]) => readonly KeyPairRecord[] | undefined,
): Dependency {
	const { key: prefix = "", datacenter } = matchArgument(grammar, text, "kv.list");
	return {
		kind,
		id: dependencyId(kind, prefix, withPrefix("@", datacenter)),
		use: datacenter === undefined ? { Kind: "prefix", Name: prefix } : undefined,
		async fetch({ client }, options) {
			const response = await client.kv.list(prefix, withDatacenter(options, datacenter));
			const records = response.value.map((pair) => toKeyPairRecord(pair, prefix));
			const fetched = toFetched(response, toValue(records));

			const isSecret = (_: unknown, at: number) => response.value[at]?.Secret === true;
			const texts = records.filter(isSecret).flatMap(({ Value }) => secretTexts(Value));
			if (texts.length === 0) return fetched;

			const masked = records.map((record, at) => (isSecret(record, at) ? { ...record, Value: redacted } : record));
			return { ...fetched, secrets: { texts, masked } };
		},
	};
}

function toKeyPairRecord(pair: KvPair, prefix: string): KeyPairRecord {
	return {
		Path: pair.Key,
		Key: pair.Key.slice(prefix.length).replace(/^\/+/, ""),
		Value: bytesToText(kvBytes(pair)),
		CreateIndex: pair.CreateIndex,
		ModifyIndex: pair.ModifyIndex,
		LockIndex: pair.LockIndex,
		Flags: pair.Flags,
		Session: pair.Session ?? "",
	};
}

/** Returns only direct children: keys that are not empty and have no slash. */
export const directChildren = memoize((pairs) => pairs.filter(({ Key }) => Key !== "" && !Key.includes("/")));

/** Returns all keys below the prefix, except for directory keys and the prefix itself. */
export const descendants = memoize((pairs) => pairs.filter(({ Key }) => Key !== "" && !Key.endsWith("/")));

type Pairs = readonly KeyPairRecord[];

/**
 * Memoizes a function by the identity of its argument. The same input list then always yields the same output list, so
 * callers can also cache what they derive from the output.
 */
function memoize(select: (pairs: Pairs) => Pairs): (pairs: Pairs) => Pairs {
	const cache = new WeakMap<Pairs, Pairs>();
	return (pairs) => {
		const selected = cache.get(pairs) ?? select(pairs);
		cache.set(pairs, selected);
		return selected;
	};
}
