import type { Permission } from "./authorizer.ts";
import { defaultAllows, levelGrants, type Permissions } from "./permissions.ts";
import { type Rule, type RuleWords, wholeResources } from "./rule.ts";
import type { Decision } from "./rule-table.ts";

/** The reasons why a request is allowed or denied. */
export interface Explanation {
	readonly allowed: boolean;
	/** The deciding rule, or undefined if the default policy decided. */
	readonly decided: Rule | undefined;
	/** Rules that also match but do not apply, strongest first. */
	readonly overruled: readonly Overruled[];
	/** The smallest policy that would allow a denied request if it were added. Empty if no policy can allow it. */
	readonly missing: readonly RuleWords[];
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
	const match = wholeResources.includes(resource) ? "whole" : "exact";
	// Only keys have the level `list`. For other resources, the lowest level that includes it is `write`.
	const level = access === "list" && resource !== "key" ? "write" : access;
	const needed = allowed ? [] : [{ wanted: { resource, match, name, level } as const, present: decision }];

	const narrow = allowed ? undefined : permissions.findNarrow(resource, name);
	const tooNarrow = narrow !== undefined && levelGrants(narrow.level, access) ? narrow.rules[0] : undefined;
	return { allowed, ...decidedBy(decision), ...remedy(needed), tooNarrow };
}

/**
 * Explains the result of `permissions.allowsTree`. Deleting a tree needs write access from the prefix rule that covers
 * it (`base`) or from the default policy, and no rule inside the tree may have a lower level.
 */
export function explainTree(permissions: Permissions, prefix: string): Explanation {
	const { base, weaker } = permissions.findTree(prefix);
	const tree: RuleWords = { resource: "key", match: "prefix", name: prefix, level: "write" };
	const isCovered =
		base === undefined ? defaultAllows(permissions.defaultPolicy, "key") : levelGrants(base.level, "write");

	const within = weaker.filter((decision) => decision !== base);
	const needed = [
		...(isCovered ? [] : [{ wanted: tree, present: base }]),
		...within.map((decision) => {
			const [{ resource, match, name }] = decision.rules;
			return { wanted: { resource, match, name, level: "write" } as const, present: decision };
		}),
	];

	// If the tree as a whole is writable, the first weaker rule inside it is what denies the request.
	const [first] = within;
	const { decided, overruled } = decidedBy(isCovered && first !== undefined ? first : base);
	return { allowed: permissions.allowsTree(prefix), decided, overruled, ...remedy(needed), tooNarrow: undefined };
}

/** Returns the deciding rule, and the other rules that match the same name. */
function decidedBy(decision: Decision | undefined): Pick<Explanation, "decided" | "overruled"> {
	if (decision === undefined) return { decided: undefined, overruled: [] };

	const [decided, ...same] = decision.rules;
	const overruled: Overruled[] = same.map((rule) => ({
		rule,
		because: rule.level === decided.level ? "it grants the same access" : `${decided.level} takes precedence`,
	}));

	const because = decided.match === "exact" ? "the exact name takes precedence" : "a longer prefix takes precedence";
	for (let { wider } = decision; wider !== undefined; wider = wider.wider) {
		overruled.push(...wider.rules.map((rule) => ({ rule, because })));
	}
	return { decided, overruled };
}

/**
 * Returns the rules that must be added to allow a request (`missing`), given the current decision for each of their
 * names. If an existing `deny` rule has the same name and match type, it takes precedence over any added rule, so it is
 * returned as `blocking` instead.
 */
function remedy(
	needed: readonly { readonly wanted: RuleWords; readonly present: Decision | undefined }[],
): Pick<Explanation, "missing" | "blocking"> {
	const blocking = needed.flatMap(({ wanted, present }) => {
		const [rule] = present?.rules ?? [];
		const isSame = rule?.match === wanted.match && rule.name === wanted.name;
		return isSame ? (present?.rules ?? []).filter(({ level }) => level === "deny") : [];
	});
	return { missing: blocking.length > 0 ? [] : needed.map(({ wanted }) => wanted), blocking };
}
