import type { Access, Resource } from "./authorizer.ts";
import { permissionNames } from "./explain-needs.ts";
import { namedResources, type RuleContent } from "./rule.ts";
import type { PermissionUse } from "./use-log.ts";

/** Up to this many names get one rule each. More names get a single rule for all names. */
const exactMax = 5;
/** If at least this many keys are in one directory, they are replaced by a rule for the directory. */
const dirMin = 4;

/** The kinds of access, strongest first. */
const accesses: readonly Access[] = ["write", "list", "read"];

/**
 * Returns a small policy that allows the observed uses and similar ones: other keys in the same directory, and all
 * services or nodes if many were used. Read access to nodes is always granted for all nodes, because nodes come and go.
 */
export function suggestedPolicy(uses: readonly Omit<PermissionUse, "ages">[]): readonly RuleContent[] {
	const rules: RuleContent[] = [];
	for (const access of accesses) {
		for (const { permission: permissionName, names, hasMore } of uses) {
			const permission = permissionNames.get(permissionName);
			// The permission "tree" stands for deleting a key prefix, which requires write permission on everything under it.
			const [resource, usedAccess] =
				permission === "tree" ? (["key", "write"] as const) : [permission?.resource, permission?.access];
			if (resource === undefined || usedAccess !== access) continue;

			if (!namedResources.includes(resource)) {
				if (!isCovered(rules, resource, "")) rules.push({ resource, match: "whole", name: "", level: access });
				continue;
			}

			const scopes =
				permission === "tree"
					? names.map((name) => ({ match: "prefix", name }) as const)
					: generalize(resource, access, findUncoveredNames(rules, resource, names), hasMore);
			rules.push(...scopes.map((scope) => ({ resource, ...scope, level: access })));
		}
	}

	return deduplicate(rules);
}

interface Scope {
	readonly match: "exact" | "prefix";
	readonly name: string;
}

function findUncoveredNames(rules: readonly RuleContent[], resource: Resource, names: readonly string[]): string[] {
	return names.filter((name) => !isCovered(rules, resource, name));
}

/**
 * Returns whether one of the rules matches the name. The level need not be compared, because rules are added from the
 * strongest level to the weakest.
 */
function isCovered(rules: readonly RuleContent[], resource: Resource, name: string): boolean {
	return rules.some(
		(rule) => rule.resource === resource && (rule.match === "prefix" ? name.startsWith(rule.name) : rule.name === name),
	);
}

/**
 * Returns the names or prefixes for which to add rules. `hasMore` means that more names were used than were recorded.
 */
function generalize(resource: Resource, access: Access, names: readonly string[], hasMore: boolean): readonly Scope[] {
	if (names.length === 0) return [];
	const everything = [{ match: "prefix", name: "" }] as const;
	if (hasMore || (resource === "node" && access === "read")) return everything;
	if (resource === "key") return collapseToDirs(names);
	return names.length > exactMax ? everything : names.map((name) => ({ match: "exact", name }));
}

/**
 * Replaces keys with their directory, and directories with their parent, as long as a directory contains at least
 * `dirMin` of them.
 */
function collapseToDirs(keys: readonly string[]): readonly Scope[] {
	let scopes: readonly Scope[] = keys.map((name) => ({ match: "exact", name }));
	for (;;) {
		const counts = new Map<string, number>();
		for (const { name } of scopes) counts.set(parentDir(name), (counts.get(parentDir(name)) ?? 0) + 1);
		const [crowdedDir] = [...counts].filter(([dir, count]) => dir !== "" && count >= dirMin).map(([dir]) => dir);
		if (crowdedDir === undefined) return scopes;
		scopes = [...scopes.filter(({ name }) => !name.startsWith(crowdedDir)), { match: "prefix", name: crowdedDir }];
	}
}

/** Returns the parent directory of a key or directory: `a/` for both `a/b` and `a/b/`. */
function parentDir(name: string): string {
	return name.slice(0, name.lastIndexOf("/", name.length - 2) + 1);
}

function deduplicate(rules: readonly RuleContent[]): readonly RuleContent[] {
	const unique = new Map<string, RuleContent>();
	for (const rule of rules) {
		const key = JSON.stringify([rule.resource, rule.match, rule.name]);
		// Keep the first rule for each name, because it has the highest level.
		if (!unique.has(key)) unique.set(key, rule);
	}
	return [...unique.values()];
}
