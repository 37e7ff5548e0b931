import type { DefaultPolicy } from "./permissions.ts";
import { compilePermissions } from "./permissions.ts";
import { formatRule, namedResources, type Policy, type Rule, unnamedResources } from "./rule.ts";
import { explainNeed, type Need, smallestPolicy } from "./smallest-policy.ts";

/** A permission that a request needs, together with its display name, such as `key:write`. */
export interface NamedNeed extends Need {
	readonly permissionName: string;
}

/** Consul's name for the permission to delete a tree of keys. */
const treePermissionName = "key:write-prefix";

/** All permissions, keyed by the names that users type. */
export const permissionNames: ReadonlyMap<string, Need["permission"]> = new Map<string, Need["permission"]>([
	...[...namedResources, ...unnamedResources].flatMap((resource) =>
		(["read", "write"] as const).map((access) => [`${resource}:${access}`, { resource, access }] as const),
	),
	["key:list", { resource: "key", access: "list" }],
	[treePermissionName, "tree"],
]);

/** Returns the name of a permission, as in `permissionNames`. */
export function formatPermission(permission: Need["permission"]): string {
	return permission === "tree" ? treePermissionName : `${permission.resource}:${permission.access}`;
}

/**
 * Returns whether a permission applies to named objects, such as keys, rather than to a whole resource such as
 * `operator`.
 */
export function isNamedPermission(permission: Need["permission"]): boolean {
	return permission === "tree" || namedResources.includes(permission.resource);
}

/**
 * Explains, for each permission that a request needs, whether the policies grant it and why. The result is the JSON
 * that the API returns and that `disco acl explain -format=json` prints.
 */
export function explainNeeds(policies: readonly Policy[], defaultPolicy: DefaultPolicy, needs: readonly NamedNeed[]) {
	const permissions = compilePermissions(policies, defaultPolicy);
	const explained = needs.map((need) => {
		const { allowed, decidingRule, overruled, blocking, missing, tooNarrow } = explainNeed(permissions, need);
		return {
			Permission: need.permissionName,
			Name: need.name,
			Allowed: allowed,
			Rule: decidingRule === undefined ? null : ruleJson(decidingRule),
			Overruled: overruled.map(({ rule, because }) => ({ ...ruleJson(rule), Reason: because })),
			Blocking: blocking.map(ruleJson),
			Missing: missing.map((rule) => formatRule(rule)).join("\n"),
			TooNarrow: tooNarrow === undefined ? null : ruleJson(tooNarrow),
		};
	});

	return {
		Allowed: explained.every(({ Allowed }) => Allowed),
		Smallest: smallestPolicy(policies, defaultPolicy, needs)
			.map((rule) => formatRule(rule))
			.join("\n"),
		DefaultPolicy: defaultPolicy,
		Needs: explained,
	};
}

function ruleJson(rule: Rule): { readonly Policy: string; readonly Line: number; readonly Text: string } {
	return { Policy: rule.policy, Line: rule.line, Text: formatRule(rule) };
}
