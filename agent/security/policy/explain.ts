import type { Permission } from "./authorizer.ts";
import { defaultAllows, levelGrants, type Permissions } from "./permissions.ts";
import { type Rule, type RuleContent, unnamedResources } from "./rule.ts";
import type { Decision } from "./rule-table.ts";

/** The reasons why a request is allowed or denied. */
export interface Explanation {
	readonly allowed: boolean;
	/** The deciding rule, or undefined if the default policy decided. */
	readonly decidingRule: Rule | undefined;
	/** Rules that also match but do not apply, strongest first. */
	readonly overruled: readonly Overruled[];
	/** The smallest policy that would allow a denied request if it were added. Empty if no policy can allow it. */
	readonly missing: readonly RuleContent[];
	/** Rules that no other policy can override. They have to be changed before the request can be allowed. */
	readonly blocking: readonly Rule[];
	/**
	 * An exact rule that would allow a denied request if it were a prefix rule. For example, `key "app/"` does not cover
	 * `app/db`.
	 */
	readonly tooNarrow: Rule | undefined;
}

/** A rule that matches the request but does not decide it, and the reason why. */
export interface Overruled {
	readonly rule: Rule;
	readonly because: string;
}

/** Explains the result of `permissions.allows` for the same arguments. */
export function explain(permissions: Permissions, permission: Permission, name: string): Explanation {
	const { resource, access } = permission;
	const decision = permissions.find(resource, name);
	const allowed = permissions.allows(permission, name);

	// A denied request is fixed by an exact rule for its name, or by the single rule of a resource without names.
	const match = unnamedResources.includes(resource) ? "whole" : "exact";
	// Only keys have the level `list`. For other resources, the lowest level that includes it is `write`.
	const level = access === "list" && resource !== "key" ? "write" : access;
	const needed = allowed ? [] : [{ required: { resource, match, name, level } as const, current: decision }];

	const narrower = allowed ? undefined : permissions.findTooNarrow(resource, name);
	const tooNarrow = narrower !== undefined && levelGrants(narrower.level, access) ? narrower.rules[0] : undefined;
	return { allowed, ...splitDecision(decision), ...findRemedy(needed), tooNarrow };
}

/**
 * Explains the result of `permissions.allowsTree`. Deleting a tree needs write access from the prefix rule that covers
 * it (`base`) or from the default policy, and no rule inside the tree may have a lower level.
 */
export function explainTree(permissions: Permissions, prefix: string): Explanation {
	const { base, weaker } = permissions.findTree(prefix);
	const treeRule: RuleContent = { resource: "key", match: "prefix", name: prefix, level: "write" };
	const isCovered =
		base === undefined ? defaultAllows(permissions.defaultPolicy, "key") : levelGrants(base.level, "write");

	const weakerInside = weaker.filter((decision) => decision !== base);
	const needed = [
		...(isCovered ? [] : [{ required: treeRule, current: base }]),
		...weakerInside.map((decision) => {
			const [{ resource, match, name }] = decision.rules;
			return { required: { resource, match, name, level: "write" } as const, current: decision };
		}),
	];

	// If the tree as a whole is writable, the first weaker rule inside it is what denies the request.
	const [first] = weakerInside;
	const { decidingRule, overruled } = splitDecision(isCovered && first !== undefined ? first : base);
	return {
		allowed: permissions.allowsTree(prefix),
		decidingRule,
		overruled,
		...findRemedy(needed),
		tooNarrow: undefined,
	};
}

/** Returns the deciding rule, and the other rules that match the same name. */
function splitDecision(decision: Decision | undefined): Pick<Explanation, "decidingRule" | "overruled"> {
	if (decision === undefined) return { decidingRule: undefined, overruled: [] };

	const [decidingRule, ...sameName] = decision.rules;
	const overruled: Overruled[] = sameName.map((rule) => ({
		rule,
		because: rule.level === decidingRule.level ? "it grants the same access" : `${decidingRule.level} takes precedence`,
	}));

	const because =
		decidingRule.match === "exact" ? "the exact name takes precedence" : "a longer prefix takes precedence";
	for (let { parent } = decision; parent !== undefined; parent = parent.parent) {
		overruled.push(...parent.rules.map((rule) => ({ rule, because })));
	}
	return { decidingRule, overruled };
}

/**
 * Returns the rules that must be added to allow a request (`missing`), given the current decision for each of their
 * names. If an existing `deny` rule has the same name and match type, it takes precedence over any added rule, so it is
 * returned as `blocking` instead.
 */
function findRemedy(
	needed: readonly { readonly required: RuleContent; readonly current: Decision | undefined }[],
): Pick<Explanation, "missing" | "blocking"> {
	const blocking = needed.flatMap(({ required, current }) => {
		const [rule] = current?.rules ?? [];
		const hasSameScope = rule?.match === required.match && rule.name === required.name;
		return hasSameScope ? (current?.rules ?? []).filter(({ level }) => level === "deny") : [];
	});
	return { missing: blocking.length > 0 ? [] : needed.map(({ required }) => required), blocking };
}
