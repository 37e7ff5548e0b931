import { errorCode } from "../../../../../lib/errors.ts";
import type { Permission } from "../../../policy/index.ts";
import type { AnyRule } from "../any-rule.ts";
import { Requester, type RuleDependencies } from "../requester.ts";

/**
 * Returns a requester that has exactly the permissions in `grants`, such as `key:read:a operator:write`. `tree:PREFIX`
 * allows deleting a tree. `deps` needs only the fields that the rule reads.
 */
export function requesterWith(
	grants: string,
	deps: object = {},
	{ hasToken = true, accessorId = "a" } = {},
): Requester {
	const granted = new Set(grants.split(" "));
	const permissions = {
		allows: ({ resource, access }: Permission, name: string) =>
			granted.has(name === "" ? `${resource}:${access}` : `${resource}:${access}:${name}`),
		allowsTree: (prefix: string) => granted.has(`tree:${prefix}`),
	};
	return new Requester({ accessorId, permissions }, hasToken, deps as RuleDependencies);
}

/**
 * Runs one step of a rule, and fails if the rule has no such step. The arguments need only the fields that it reads.
 */
export function runStep(rule: object, step: Exclude<keyof AnyRule, "exemptBecause">, ...args: unknown[]): unknown {
	return ((rule as AnyRule)[step] as (...args: unknown[]) => unknown)(...args);
}

/** Returns `allowed`, or the code of the error with which the rule rejects a call. */
export function decide(rule: object, requester: Requester, ...args: unknown[]): string {
	try {
		runStep(rule, "authorize", requester, ...args);
		return "allowed";
	} catch (error) {
		return errorCode(error) ?? String(error);
	}
}

/** Returns the grants without which a call is denied, or `more` if all of them together are not enough. */
export function neededOf(grants: string, isAllowed: (grants: string) => boolean): string {
	if (!isAllowed(grants)) return "more";
	const all = grants.split(" ");
	return all.filter((grant) => !isAllowed(all.filter((other) => other !== grant).join(" "))).join(" ");
}

/** Like `neededOf`, for the step `authorize` of a rule. */
export function neededBy(rule: object, grants: string, args: readonly unknown[] = [], deps: object = {}): string {
	return neededOf(grants, (some) => decide(rule, requesterWith(some, deps), ...args) === "allowed");
}

/** Stands for the compilers of `?filter=`. An item matches if its JSON contains the expression. */
export const textFilters = new Proxy(
	{},
	{
		get: () => (expression: string) => (item: unknown) =>
			expression !== "" && JSON.stringify(item).includes(expression),
	},
);
