import type { Permission, Resource } from "../authorizer.ts";
import type { DefaultPolicy, Level, Policy, Rule } from "../index.ts";

/**
 * A reference implementation that follows the documentation of the rules literally, scanning all rules for each
 * request. Tests compare the compiled permissions with it, so the two share no code.
 */
export function slowAllows(
	policies: readonly Policy[],
	defaultPolicy: DefaultPolicy,
	{ resource, access }: Permission,
	name: string,
): boolean {
	const level = levelFor(rulesForResource(policies, resource), name);
	if (level === undefined) return defaultPolicy === "allow" && resource !== "acl";
	if (level === "write") return true;
	if (level === "list") return access !== "write";
	return level === "read" && access === "read";
}

/**
 * Returns whether a tree of keys may be deleted: the longest prefix rule that covers it (or else the default policy)
 * must allow writes, and no rule inside it may have a lower level.
 */
export function slowAllowsTree(policies: readonly Policy[], defaultPolicy: DefaultPolicy, prefix: string): boolean {
	const rules = rulesForResource(policies, "key");
	const covering = levelFor(
		rules.filter(({ match }) => match === "prefix"),
		prefix,
	);
	const isWritable = covering === undefined ? defaultPolicy !== "deny" : covering === "write";
	if (!isWritable) return false;

	const mergedLevel = (rule: Rule) =>
		strongest(rules.filter(({ match, name }) => match === rule.match && name === rule.name));
	return rules.filter(({ name }) => name.startsWith(prefix)).every((rule) => mergedLevel(rule) === "write");
}

function rulesForResource(policies: readonly Policy[], resource: Resource): Rule[] {
	return policies.flatMap(({ rules }) => rules).filter((rule) => rule.resource === resource);
}

/** Returns the level that applies to a name: that of its exact rules, or else that of the longest matching prefix. */
function levelFor(rules: readonly Rule[], name: string): Level | undefined {
	const exact = rules.filter((rule) => rule.match === "exact" && rule.name === name);
	if (exact.length > 0) return strongest(exact);
	const covering = rules.filter((rule) => rule.match !== "exact" && name.startsWith(rule.name));
	const longest = Math.max(...covering.map((rule) => rule.name.length));
	return strongest(covering.filter((rule) => rule.name.length === longest));
}

/** Returns the level that takes precedence among rules for the same name. */
function strongest(rules: readonly Rule[]): Level | undefined {
	const levels = rules.map(({ level }) => level);
	return (["deny", "write", "list", "read"] as const).find((level) => levels.includes(level));
}
