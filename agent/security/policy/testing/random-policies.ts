import fc from "fast-check";
import { formatRule, namedResources, type Policy, parsePolicy, type Resource, unnamedResources } from "../index.ts";

// Random policies and requests for tests.

/**
 * A random name. It uses few letters, so that names are often prefixes of each other, and sometimes characters that HCL
 * has to escape.
 */
const name = fc.oneof(
	{
		weight: 12,
		arbitrary: fc.array(fc.constantFrom("a", "b", "/", "ab"), { maxLength: 5 }).map((parts) => parts.join("")),
	},
	{ weight: 1, arbitrary: fc.constantFrom("${a", '"', "\\", "a\n", "ü", "a\u200b", "🙂") },
);

const rule = fc.oneof(
	{
		weight: 8,
		arbitrary: fc.record({
			resource: fc.constantFrom(...namedResources),
			match: fc.constantFrom("exact" as const, "prefix" as const),
			name,
			level: fc.constantFrom("deny" as const, "read" as const, "write" as const),
		}),
	},
	{
		// Keys get additional rules, because only they have the level `list` and requests for trees.
		weight: 8,
		arbitrary: fc.record({
			resource: fc.constant("key" as const),
			match: fc.constantFrom("exact" as const, "prefix" as const),
			name,
			level: fc.constantFrom("deny" as const, "read" as const, "list" as const, "write" as const, "write" as const),
		}),
	},
	{
		weight: 1,
		arbitrary: fc.record({
			resource: fc.constantFrom(...unnamedResources),
			match: fc.constant("whole" as const),
			name: fc.constant(""),
			level: fc.constantFrom("deny" as const, "read" as const, "write" as const),
		}),
	},
);

/** The texts of a token's one to four policies. */
export const policyTexts: fc.Arbitrary<readonly string[]> = fc.array(
	fc.array(rule, { maxLength: 8 }).map((rules) => rules.map((each) => formatRule(each)).join("\n")),
	{ minLength: 1, maxLength: 4 },
);

export const policies: fc.Arbitrary<readonly Policy[]> = policyTexts.map((texts) =>
	texts.map((text, index) => parsePolicy(text, `policy-${index}`)),
);

export interface RandomRequest {
	readonly resource: Resource;
	readonly access: "read" | "list" | "write";
	readonly name: string;
}

/** Requests for names like those in the rules. */
export const request: fc.Arbitrary<RandomRequest> = fc.oneof(
	{
		weight: 4,
		arbitrary: fc.record({
			resource: fc.constantFrom(...namedResources),
			access: fc.constantFrom("read" as const, "write" as const),
			name,
		}),
	},
	{
		weight: 4,
		arbitrary: fc.record({
			resource: fc.constant("key" as const),
			access: fc.constantFrom("read" as const, "list" as const, "write" as const),
			name,
		}),
	},
	{
		weight: 1,
		arbitrary: fc.record({
			resource: fc.constantFrom(...unnamedResources),
			access: fc.constantFrom("read" as const, "write" as const),
			name: fc.constant(""),
		}),
	},
);

export const defaultPolicy = fc.constantFrom("allow" as const, "deny" as const);
export const treePrefix: fc.Arbitrary<string> = name;
