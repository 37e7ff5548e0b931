import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
	compilePermissions,
	explain,
	explainNeed,
	explainTree,
	formatRule,
	type Policy,
	parsePolicy,
	type RuleContent,
	smallestPolicy,
} from "../index.ts";
import * as random from "./random-policies.ts";
import { slowAllows, slowAllowsTree } from "./slow-permissions.ts";

/** Each run checks up to 20 requests against a set of policies. */
const numRuns = process.env["DISCO_EXPLORE"] === undefined ? 600 : 50_000;
/** Stops a run that hangs. It is not a speed requirement. */
const timeoutMs = 900_000;

function policyOf(rules: readonly RuleContent[]): Policy {
	return parsePolicy(rules.map((rule) => formatRule(rule)).join("\n"), "smallest");
}

/** A cheaper `expect(actual).toBe(expected)`, which would dominate the run time with this many comparisons. */
function expectSame(actual: unknown, expected: unknown): void {
	if (actual !== expected) expect(actual).toBe(expected);
}

function without<T>(items: readonly T[], index: number): T[] {
	return items.filter((_, each) => each !== index);
}

describe("compiled permissions", () => {
	it(
		"decide as an evaluator that looks at all rules, and explain what they decide",
		() => {
			fc.assert(
				fc.property(
					random.policies,
					random.defaultPolicy,
					fc.array(random.request, { minLength: 1, maxLength: 20 }),
					(policies, defaultPolicy, requests) => {
						const permissions = compilePermissions(policies, defaultPolicy);
						for (const { name, ...permission } of requests) {
							const allowed = slowAllows(policies, defaultPolicy, permission, name);
							expectSame(permissions.allows(permission, name), allowed);
							const { missing, blocking, ...explained } = explain(permissions, permission, name);
							expectSame(explained.allowed, allowed);
							// The deciding rule alone gives the same result, and so does the full set without the rules that it
							// overrode.
							const { decidingRule } = explained;
							if (decidingRule !== undefined) {
								const alone = [{ name: "", rules: [decidingRule], warnings: [] }];
								expectSame(slowAllows(alone, defaultPolicy, permission, name), allowed);
							}
							const overruled = new Set(explained.overruled.map(({ rule }) => rule));
							const others = policies.map((each) => ({
								...each,
								rules: each.rules.filter((rule) => !overruled.has(rule)),
							}));
							expectSame(slowAllows(others, defaultPolicy, permission, name), allowed);

							expectSame(missing.length > 0 || blocking.length > 0, !allowed);
							if (missing.length > 0) {
								expectSame(missing.length, 1);
								expectSame(slowAllows([...policies, policyOf(missing)], defaultPolicy, permission, name), true);
							}
							if (blocking.length > 0) {
								const everything = policyOf([{ ...(blocking[0] as RuleContent), level: "write" }]);
								expectSame(slowAllows([...policies, everything], defaultPolicy, permission, name), false);
							}
						}
					},
				),
				{ numRuns },
			);
		},
		timeoutMs,
	);

	it(
		"delete trees of keys only where every key in them may be written",
		() => {
			fc.assert(
				fc.property(
					random.policies,
					random.defaultPolicy,
					random.treePrefix,
					fc.array(random.treePrefix, { maxLength: 10 }),
					(policies, defaultPolicy, prefix, names) => {
						const permissions = compilePermissions(policies, defaultPolicy);
						const allowed = slowAllowsTree(policies, defaultPolicy, prefix);
						expectSame(permissions.allowsTree(prefix), allowed);

						const { missing, blocking, decidingRule, ...explained } = explainTree(permissions, prefix);
						expectSame(explained.allowed, allowed);
						if (decidingRule !== undefined) expectSame(decidingRule.level === "write", allowed);

						for (const name of allowed ? names : []) {
							expectSame(permissions.allows({ resource: "key", access: "write" }, prefix + name), true);
						}

						expectSame(missing.length > 0 || blocking.length > 0, !allowed);
						if (missing.length === 0) return;
						const allowedWith = (rules: readonly RuleContent[]) =>
							slowAllowsTree([...policies, policyOf(rules)], defaultPolicy, prefix);
						expectSame(allowedWith(missing), true);

						// No line can be left out.
						for (const index of missing.keys()) expectSame(allowedWith(without(missing, index)), false);
					},
				),
				{ numRuns },
			);
		},
		timeoutMs,
	);

	it(
		"need one smallest policy for several needs",
		() => {
			const need = fc.oneof(
				random.request.map(({ name, ...permission }) => ({ permission, name })),
				random.treePrefix.map((name) => ({ permission: "tree" as const, name })),
			);
			fc.assert(
				fc.property(
					random.policies,
					random.defaultPolicy,
					fc.array(need, { minLength: 1, maxLength: 6 }),
					(policies, defaultPolicy, needs) => {
						const permissions = compilePermissions(policies, defaultPolicy);
						const possible = needs.filter((each) => explainNeed(permissions, each).blocking.length === 0);
						const smallest = smallestPolicy(policies, defaultPolicy, possible);
						const allowsAll = (rules: readonly RuleContent[]) =>
							possible.every(({ permission, name }) =>
								permission === "tree"
									? slowAllowsTree([...policies, policyOf(rules)], defaultPolicy, name)
									: slowAllows([...policies, policyOf(rules)], defaultPolicy, permission, name),
							);
						expectSame(allowsAll(smallest), true);
						// No line can be left out.
						for (const index of smallest.keys()) expectSame(allowsAll(without(smallest, index)), false);
					},
				),
				{ numRuns: numRuns / 2 },
			);
		},
		timeoutMs,
	);
});
