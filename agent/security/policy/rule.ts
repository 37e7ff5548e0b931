import type { Resource } from "./authorizer.ts";

/**
 * The access level of a rule. `deny` grants nothing; `write` includes `list`, which includes `read`. `list` exists only
 * for keys.
 */
export type Level = "deny" | "read" | "list" | "write";

/** One rule of a policy, and its position in the policy's text. */
export interface Rule {
	readonly resource: Resource;
	/**
	 * Which names the rule covers: `exact` covers one name, `prefix` covers all names that begin with it, and `whole`
	 * covers a resource that has no names, such as `operator`.
	 */
	readonly match: "exact" | "prefix" | "whole";
	/** Empty if `match` is `whole`. */
	readonly name: string;
	readonly level: Level;
	/** Name of the policy that contains the rule. */
	readonly policy: string;
	/** Line within the policy, starting at 1. */
	readonly line: number;
}

/** The fields of a rule that appear in its text. */
export type RuleContent = Pick<Rule, "resource" | "match" | "name" | "level">;

/** The rules of one policy. */
export interface Policy {
	readonly name: string;
	readonly rules: readonly Rule[];
	/** One warning for each part of the text that has no effect, or not the effect that it appears to have. */
	readonly warnings: readonly string[];
}

/** Resources whose rules and requests have a name. */
export const namedResources: readonly Resource[] = ["agent", "event", "key", "node", "query", "service", "session"];

/** Resources without names. */
export const unnamedResources: readonly Resource[] = ["acl", "keyring", "operator"];

/** Returns the text of a rule in HCL: `key_prefix "app/" { policy = "read" }`. */
export function formatRule({ resource, match, name, level }: RuleContent): string {
	if (match === "whole") return `${resource} = "${level}"`;
	return `${resource}${match === "prefix" ? "_prefix" : ""} ${quoteHcl(name)} { policy = "${level}" }`;
}

/**
 * Matches the characters that must be escaped: quotes, backslashes, characters that are invisible in a terminal, and
 * the `$` of `${`, which begins a template in HCL.
 */
const escapePattern = /["\\]|\$(?=\{)|(?! )[\p{C}\p{Z}\u115f\u1160\u3164\uffa0]/gu;

/** Quotes a string as an HCL string literal. */
export function quoteHcl(text: string): string {
	return `"${text.replace(escapePattern, (character) => {
		if (character === '"' || character === "\\") return `\\${character}`;
		const code = character.codePointAt(0) ?? 0;
		return code > 0xffff ? `\\U${code.toString(16).padStart(8, "0")}` : `\\u${code.toString(16).padStart(4, "0")}`;
	})}"`;
}
