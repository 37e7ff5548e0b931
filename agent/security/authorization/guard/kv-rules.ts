import { andThen, inSlices, type MaybeLater } from "../../../../lib/async/in-slices.ts";
import { forEachInSteps } from "../../../../lib/async/steps.ts";
import { BoundedMap } from "../../../../lib/collections/bounded-map.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { KvRecord, KvWrite } from "../../../state/index.ts";
import { keyList, keyRead, keyWrite, operatorWrite, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { shownList, withView } from "./shown.ts";
import { listView } from "./views.ts";

export const kvRules: FamilyRules<"kv"> = {
	write: { needs: (by, write) => requireWrite(by, write) },
	get: { needs: (by, key) => by.require(keyRead, key) },
	list: {
		needs: requireList,
		shows: (by, result) => shownList(by, result, (record: KvRecord) => by.may(keyRead, record.key)),
	},
	keys: {
		// Permissions apply to full key names, so the names are truncated only after filtering.
		runs: async (by, keys, prefix, separator, options) => {
			requireList(by, prefix);
			const whole = await keys(prefix, "", options);
			const view = await listView(whole.value, by.permissions, (key) => by.may(keyRead, key));
			const value = await cutNames(view.value, prefix, separator);
			return view.isPartial ? withView(by, whole, { value, isPartial: true }) : { ...whole, value };
		},
	},
	page: {
		runs: async (by, page, question, options) => {
			requireList(by, question.prefix);
			let isPartial = false;

			const readable = (records: readonly KvRecord[]) =>
				andThen(
					listView(records, by.permissions, ({ key }) => by.may(keyRead, key)),
					(view) => {
						isPartial = view.isPartial;
						return view.value;
					},
				);

			const result = await page(question, { ...options, readable });
			return withView(by, result, { value: result.value, isPartial });
		},
	},
	change: {
		runs: (by, change, given, options) =>
			change(given, {
				...options,
				permissions: {
					mayRead: (key) => by.may(keyRead, key),
					requireWrite: (key) => by.require(keyWrite, key),
					requireTree: (prefix) => by.requireTree(prefix),
				},
			}),
	},
	history: { needs: (by, key) => by.require(keyRead, key) },
	keepHistory: { needs: (by) => by.require(operatorWrite) },
};

function requireWrite(by: Requester, write: KvWrite): void {
	if (write.operation === "delete-tree") by.requireTree(write.prefix);
	else by.require(keyWrite, write.key);
}

function requireList(by: Requester, prefix: string): void {
	if (by.deps.keyListPolicy) by.require(keyList, prefix);
}

const cut = new WeakMap<readonly string[], BoundedMap<string, MaybeLater<readonly string[]>>>();
/** Maximum number of prefix and separator combinations that are cached for one list. */
const questionsMax = 64;

/** Truncates each name after the first separator that follows the prefix, and removes the resulting duplicates. */
function cutNames(names: readonly string[], prefix: string, separator: string): MaybeLater<readonly string[]> {
	if (separator === "" || names.length === 0) return names;

	const cache = cut.get(names) ?? new BoundedMap({ entriesMax: questionsMax });
	cut.set(names, cache);

	const cacheKey = `${prefix.length} ${separator}`;
	const made = cache.peek(cacheKey) ?? cutAll(names, prefix.length, separator);
	if (!cache.has(cacheKey)) cache.set(cacheKey, made);
	return made;
}

function cutAll(names: readonly string[], from: number, separator: string): MaybeLater<readonly string[]> {
	const found: string[] = [];
	const visited = inSlices(
		forEachInSteps(names, (key) => {
			const at = key.indexOf(separator, from);
			const name = at < 0 ? key : key.slice(0, at + separator.length);
			if (found.at(-1) !== name) found.push(name);
		}),
		nodeClock,
	);
	return andThen(visited, () => Object.freeze(found));
}
