import { type Steps, sortedInSteps } from "../../../lib/async/steps.ts";
import type { Level, Rule } from "./rule.ts";

/** All rules with the same match type and name, merged into one decision. */
export interface Decision {
	readonly name: string;
	readonly level: Level;
	/** The rules, with the deciding one first. */
	readonly rules: readonly [Rule, ...Rule[]];
	/** The decision of the next shorter matching prefix, which would apply if this one did not exist. */
	readonly parent: Decision | undefined;
}

/** If several policies have a rule for the same name, the level that comes first in this list wins. */
const precedence: readonly Level[] = ["deny", "write", "list", "read"];

/** Number of rules to add between yields. */
const rulesPerStep = 1024;

/** The rules for one resource, indexed for lookups by name. */
export class RuleTable {
	readonly #exact = new Map<string, Decision>();
	/** The names of the prefix rules. They are sorted, so that a binary search finds the prefixes of a name. */
	readonly #prefixes: readonly string[];
	/** The decision for each entry of `#prefixes`, at the same position. */
	readonly #decisions: Decision[] = [];

	/** Builds a table from rules that are all for the same resource. */
	static *of(rules: readonly Rule[]): Steps<RuleTable> {
		const [exact, prefixes] = [new Map<string, Rule[]>(), new Map<string, Rule[]>()];
		let count = 0;
		for (const rule of rules) {
			// A rule for a resource without names covers every request, so it is stored as a rule for the empty prefix.
			addByName(rule.match === "exact" ? exact : prefixes, rule);
			if (++count % rulesPerStep === 0) yield;
		}

		const table = new RuleTable(yield* sortedInSteps([...prefixes.keys()]));
		for (const name of table.#prefixes) {
			// Shorter prefixes sort first, so this prefix's parent has already been added.
			table.#decisions.push(mergeRules(prefixes.get(name) ?? [], table.longestPrefix(name)));
			if (++count % rulesPerStep === 0) yield;
		}

		for (const [name, group] of exact) {
			table.#exact.set(name, mergeRules(group, table.longestPrefix(name)));
			if (++count % rulesPerStep === 0) yield;
		}

		return table;
	}

	private constructor(prefixes: readonly string[]) {
		this.#prefixes = prefixes;
	}

	/** Returns the decision for a name: the exact match if there is one, otherwise the longest matching prefix. */
	find(name: string): Decision | undefined {
		return (this.#exact.size === 0 ? undefined : this.#exact.get(name)) ?? this.longestPrefix(name);
	}

	/** Returns the decision of the longest prefix that the name begins with. */
	longestPrefix(name: string): Decision | undefined {
		// Start at the last prefix that sorts at or before the name. It is either the longest match or begins with that
		// match, so following its `parent` links leads to the match.
		let found = this.#decisions[this.#firstAfter(name) - 1];
		while (found !== undefined && !name.startsWith(found.name)) found = found.parent;
		return found;
	}

	/** Returns the decision of the longest exact rule whose name is a proper prefix of `name`. */
	findTooNarrow(name: string): Decision | undefined {
		let longest: Decision | undefined;
		for (const [ruleName, decision] of this.#exact) {
			const isLonger = ruleName.length > (longest?.name.length ?? 0) && ruleName.length < name.length;
			if (isLonger && name.startsWith(ruleName)) longest = decision;
		}
		return longest;
	}

	/** Returns the decisions for all names that begin with `prefix`, with prefix rules first. */
	within(prefix: string): Decision[] {
		const found: Decision[] = [];
		for (let at = this.#firstFrom(prefix); this.#prefixes[at]?.startsWith(prefix); at++) {
			const decision = this.#decisions[at];
			if (decision !== undefined) found.push(decision);
		}

		for (const [name, decision] of this.#exact) if (name.startsWith(prefix)) found.push(decision);
		return found;
	}

	/**
	 * Returns the position of the first prefix that sorts after the name. It considers only prefixes whose decision
	 * already exists, because `RuleTable.of` calls it while it is still adding them.
	 */
	#firstAfter(name: string): number {
		let [low, high] = [0, this.#decisions.length];
		while (low < high) {
			const middle = (low + high) >>> 1;
			if ((this.#prefixes[middle] as string) <= name) low = middle + 1;
			else high = middle;
		}
		return low;
	}

	/** Returns the position of the first prefix that sorts at or after `prefix`. */
	#firstFrom(prefix: string): number {
		const after = this.#firstAfter(prefix);
		return this.#prefixes[after - 1] === prefix ? after - 1 : after;
	}
}

function mergeRules(rules: readonly Rule[], parent: Decision | undefined): Decision {
	const ordered = [...rules].sort((a, b) => precedence.indexOf(a.level) - precedence.indexOf(b.level));
	const [first, ...others] = ordered as [Rule, ...Rule[]];
	return { name: first.name, level: first.level, rules: [first, ...others], parent };
}

function addByName(groups: Map<string, Rule[]>, rule: Rule): void {
	const group = groups.get(rule.name);
	if (group === undefined) groups.set(rule.name, [rule]);
	else group.push(rule);
}
