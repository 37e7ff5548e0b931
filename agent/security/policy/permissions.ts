import { type Steps, withoutPause } from "../../../lib/async/steps.ts";
import type { Access, Authorizer, Permission, Resource } from "./authorizer.ts";
import { type Level, namedResources, type Policy, unnamedResources } from "./rule.ts";
import { type Decision, RuleTable } from "./rule-table.ts";

/** The decision for names that no rule matches (`acl.default_policy`). */
export type DefaultPolicy = "allow" | "deny";

/**
 * A token's compiled policies. Explanations use the same `find` methods as `allows` does, so they always agree with the
 * actual decision. A `Decision` is the merged result of all rules for one name or prefix.
 */
export interface Permissions extends Authorizer {
	readonly defaultPolicy: DefaultPolicy;
	/** Returns the decision that applies to a name, or undefined if the default policy applies. */
	find(resource: Resource, name: string): Decision | undefined;
	/**
	 * Returns the decision of the longest exact rule whose name is a proper prefix of `name`, such as `key "app/"` for
	 * `app/db`. That rule does not apply to `name`, but its author probably meant it to, so it helps to explain a denial.
	 */
	findTooNarrow(resource: Resource, name: string): Decision | undefined;
	/** Returns whether the permission applies to all names, including those that do not exist yet. */
	allowsEvery(permission: Permission): boolean;
	deniesInTree(prefix: string): boolean;
	/** Returns the decisions that apply to deleting a tree of keys. */
	findTree(prefix: string): TreeDecisions;
}

export interface TreeDecisions {
	/** The decision of the longest prefix rule that covers the whole tree, or undefined if the default policy applies. */
	readonly base: Decision | undefined;
	/**
	 * Decisions inside the tree whose level is lower than `write`. Any of them forbids the deletion. A rule for the
	 * tree's own prefix can appear both here and as `base`.
	 */
	readonly weaker: readonly Decision[];
}

const strengths: Readonly<Record<Level | Access, number>> = { deny: 0, read: 1, list: 2, write: 3 };

/** Compiles a token's policies. An exact match takes precedence, then the longest prefix, then the default policy. */
export function compilePermissions(policies: readonly Policy[], defaultPolicy: DefaultPolicy): Permissions {
	return withoutPause(compileInSteps(policies, defaultPolicy));
}

type Tables = Readonly<Record<Resource, RuleTable>>;

/** Works like `compilePermissions`, but yields regularly so that other work can run. */
export function* compileInSteps(policies: readonly Policy[], defaultPolicy: DefaultPolicy): Steps<Permissions> {
	const rules = policies.flatMap((policy) => policy.rules);
	const tables: Partial<Record<Resource, RuleTable>> = {};
	for (const resource of [...namedResources, ...unnamedResources])
		tables[resource] = yield* RuleTable.of(rules.filter((rule) => rule.resource === resource));
	return new CompiledPermissions(tables as Tables, defaultPolicy);
}

/**
 * Returns whether the default policy allows access to a resource. It never covers `acl`, because a token that may write
 * ACLs can grant itself everything.
 */
export function defaultAllows(defaultPolicy: DefaultPolicy, resource: Resource): boolean {
	return defaultPolicy === "allow" && resource !== "acl";
}

/** Returns whether a rule's level grants the requested access. */
export function levelGrants(level: Level, access: Access): boolean {
	return strengths[level] >= strengths[access];
}

class CompiledPermissions implements Permissions {
	readonly defaultPolicy: DefaultPolicy;
	readonly #tables: Tables;

	constructor(tables: Tables, defaultPolicy: DefaultPolicy) {
		this.defaultPolicy = defaultPolicy;
		this.#tables = tables;
	}

	allows({ resource, access }: Permission, name: string): boolean {
		const decision = this.find(resource, name);
		return decision === undefined ? defaultAllows(this.defaultPolicy, resource) : levelGrants(decision.level, access);
	}

	allowsTree(prefix: string): boolean {
		const { base, weaker } = this.findTree(prefix);
		const covered = base === undefined ? defaultAllows(this.defaultPolicy, "key") : levelGrants(base.level, "write");
		return covered && weaker.length === 0;
	}

	allowsEvery({ resource, access }: Permission): boolean {
		const table = this.#tables[resource];
		const coversAllNames = table.longestPrefix("") !== undefined || defaultAllows(this.defaultPolicy, resource);
		return coversAllNames && table.within("").every(({ level }) => levelGrants(level, access));
	}

	find(resource: Resource, name: string): Decision | undefined {
		return this.#tables[resource].find(name);
	}

	findTooNarrow(resource: Resource, name: string): Decision | undefined {
		return this.#tables[resource].findTooNarrow(name);
	}

	deniesInTree(prefix: string): boolean {
		const { base, weaker } = this.findTree(prefix);
		// `app` means the directory `app/`, which may be the exception from a wider rule.
		const isCovered = base?.level === "deny" && this.#tables.key.longestPrefix(`${prefix}/`)?.level === "deny";
		return isCovered || weaker.some(({ level }) => level === "deny");
	}

	findTree(prefix: string): TreeDecisions {
		const table = this.#tables.key;
		const weaker = table.within(prefix).filter(({ level }) => !levelGrants(level, "write"));
		return { base: table.longestPrefix(prefix), weaker };
	}
}
