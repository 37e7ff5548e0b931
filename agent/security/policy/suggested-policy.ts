import type { Access, Resource } from "./authorizer.ts";
import { permissionNames } from "./explained.ts";
import { namedResources, type RuleWords } from "./rule.ts";
import type { PermissionUse } from "./use-log.ts";

/** Names below this number get a rule each. More of them get a rule for a prefix. */
const exactMax = 5;
/** Keys of one folder: so many of them become a rule for the folder. */
const dirMin = 4;

const accesses: readonly Access[] = ["write", "list", "read"];

/**
 * Returns a small policy that allows what was seen, and similar things: other keys of a folder, and all services or nodes if there were many.
 * Nodes can always be read together, because they come and go.
 */
export function suggestedPolicy(uses: readonly Omit<PermissionUse, "ages">[]): readonly RuleWords[] {
	const rules: RuleWords[] = [];
	for (const access of accesses) {
		for (const { permission: word, names, hasMore } of uses) {
			const permission = permissionNames.get(word);
			// Deleting a tree needs the permission to write everything in it.
			const [resource, wanted] =
				permission === "tree" ? (["key", "write"] as const) : [permission?.resource, permission?.access];
			if (resource === undefined || wanted !== access) continue;
			if (!namedResources.includes(resource)) {
				if (!isCovered(rules, resource, "")) rules.push({ resource, match: "whole", name: "", level: access });
				continue;
			}
			const missing = names.filter((name) => permission === "tree" || !isCovered(rules, resource, name));
			const covering =
				permission === "tree"
					? names.map((name) => ({ match: "prefix", name }) as const)
					: generalised(resource, access, missing, hasMore);
			rules.push(...covering.map((place) => ({ resource, ...place, level: access })));
		}
	}
	return withoutRepeated(rules);
}

interface Place {
	readonly match: "exact" | "prefix";
	readonly name: string;
}

/** Stronger rules come first, so a rule that matches is sufficient. */
function isCovered(rules: readonly RuleWords[], resource: Resource, name: string): boolean {
	return rules.some(
		(rule) => rule.resource === resource && (rule.match === "prefix" ? name.startsWith(rule.name) : rule.name === name),
	);
}

function generalised(resource: Resource, access: Access, names: readonly string[], hasMore: boolean): readonly Place[] {
	if (names.length === 0) return [];
	const everything = [{ match: "prefix", name: "" }] as const;
	if (hasMore || (resource === "node" && access === "read")) return everything;
	if (resource === "key") return dirs(names);
	return names.length > exactMax ? everything : names.map((name) => ({ match: "exact", name }));
}

/** Replaces keys by their folder, and folders by the one above, as long as a folder has several of them. */
function dirs(keys: readonly string[]): readonly Place[] {
	let places: readonly Place[] = keys.map((name) => ({ match: "exact", name }));
	for (;;) {
		const counts = new Map<string, number>();
		for (const { name } of places) counts.set(parent(name), (counts.get(parent(name)) ?? 0) + 1);
		const [full] = [...counts].filter(([dir, count]) => dir !== "" && count >= dirMin).map(([dir]) => dir);
		if (full === undefined) return places;
		places = [...places.filter(({ name }) => !name.startsWith(full)), { match: "prefix", name: full }];
	}
}

/** Returns the folder of a key or folder: `a/` for `a/b` and `a/b/`. */
function parent(name: string): string {
	return name.slice(0, name.lastIndexOf("/", name.length - 2) + 1);
}

function withoutRepeated(rules: readonly RuleWords[]): readonly RuleWords[] {
	const unique = new Map<string, RuleWords>();
	for (const rule of rules) {
		const key = JSON.stringify([rule.resource, rule.match, rule.name]);
		// The first one has the highest level.
		if (!unique.has(key)) unique.set(key, rule);
	}
	return [...unique.values()];
}
