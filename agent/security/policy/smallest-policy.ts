import type { Permission } from "./authorizer.ts";
import { type Explanation, explain, explainTree } from "./explain.ts";
import { compilePermissions, type DefaultPolicy, type Permissions } from "./permissions.ts";
import type { Policy, RuleContent } from "./rule.ts";

/**
 * A permission that a request needs for one name. `tree` is the permission to delete all keys that begin with the name.
 */
export interface Need {
	readonly permission: Permission | "tree";
	/** Empty for a resource without names. */
	readonly name: string;
}

/** Explains whether the permissions satisfy one need. */
export function explainNeed(permissions: Permissions, { permission, name }: Need): Explanation {
	return permission === "tree" ? explainTree(permissions, name) : explain(permissions, permission, name);
}

/**
 * Returns the fewest rules that would satisfy all needs if they were added to `policies`. It omits needs that no added
 * rule can satisfy, because an existing `deny` rule takes precedence (see `Explanation.blocking`).
 */
export function smallestPolicy(
	policies: readonly Policy[],
	defaultPolicy: DefaultPolicy,
	needs: readonly Need[],
): readonly RuleContent[] {
	const rules = new Map<string, RuleContent>();

	// Handle the broadest needs first, so that the rules added for them may already satisfy the later ones.
	for (const need of [...needs].sort((a, b) => rank(a) - rank(b))) {
		const added = [...rules.values()].map((rule) => ({ ...rule, policy: "", line: 0 }));
		const permissions = compilePermissions([...policies, { name: "", rules: added, warnings: [] }], defaultPolicy);
		for (const rule of explainNeed(permissions, need).missing) {
			rules.set(JSON.stringify([rule.resource, rule.match, rule.name]), rule);
		}
	}

	return [...rules.values()];
}

/**
 * Returns a need's sort key. Trees come first, shortest prefix first, followed by single names from the strongest
 * access to the weakest.
 */
function rank({ permission, name }: Need): number {
	// Subtracting a huge number sorts every tree before the single names.
	if (permission === "tree") return name.length - Number.MAX_SAFE_INTEGER;
	return ["write", "list", "read"].indexOf(permission.access);
}
