import { type Steps, sortedInSteps } from "../../../lib/async/steps.ts";
import type { Level, Rule } from "./rule.ts";

/** All rules with the same kind of match and the same name, merged into one decision. */
export interface Decision {
	readonly name: string;
	readonly level: Level;
	/** The rules, the deciding one first. */
	readonly rules: readonly [Rule, ...Rule[]];
	/** The decision that would apply without this one: that of the longest shorter prefix. */
	readonly wider: Decision | undefined;
}

/** The precedence of levels if several policies have a rule for the same name: the first of these that one of the rules sets applies. */
const precedence: readonly Level[] = ["deny", "write", "list", "read"];

/** Number of rules that are added between two pauses. */
const rulesPerStep = 1024;

/** The rules for one resource, prepared for look-ups by name. */
export class RuleTable {
	readonly #exact = new Map<string, Decision>();
	/** Sorted, so that a binary search finds the prefixes of a name. */
	readonly #prefixes: readonly string[];
	readonly #decisions: Decision[] = [];

	/** Makes the table of the rules, which are all for the same resource. */
	static *of(rules: readonly Rule[]): Steps<RuleTable> {
		const [exact, prefixes] = [new Map<string, Rule[]>(), new Map<string, Rule[]>()];
		let count = 0;
		for (const rule of rules) {
			// A rule for a resource without names covers every request, as the empty prefix does.
			addByName(rule.match === "exact" ? exact : prefixes, rule);
			if (++count % rulesPerStep === 0) yield;
		}
		const table = new RuleTable(yield* sortedInSteps([...prefixes.keys()]));
		for (const name of table.#prefixes) {
			// All shorter prefixes of this one are sorted before it.
			table.#decisions.push(merged(prefixes.get(name) ?? [], table.longestPrefix(name)));
			if (++count % rulesPerStep === 0) yield;
		}
		for (const [name, same] of exact) {
			table.#exact.set(name, merged(same, table.longestPrefix(name)));
			if (++count % rulesPerStep === 0) yield;
		}
		return table;
	}

	private constructor(prefixes: readonly string[]) {
		this.#prefixes = prefixes;
	}

	/** Returns the decision for a name: that of the rule for exactly this name, otherwise that of the longest prefix. */
	find(name: string): Decision | undefined {
		return (this.#exact.size === 0 ? undefined : this.#exact.get(name)) ?? this.longestPrefix(name);
	}

	/** Returns the decision of the longest prefix that the name begins with. */
	longestPrefix(name: string): Decision | undefined {
		// Every prefix that sorts between the wanted one and the name begins with the wanted one.
		let found = this.#decisions[this.#firstAfter(name) - 1];
		while (found !== undefined && !name.startsWith(found.name)) found = found.wider;
		return found;
	}

	/** Returns the decision of the longest exact rule for a shorter name that `name` begins with. */
	narrow(name: string): Decision | undefined {
		let longest: Decision | undefined;
		for (const [start, decision] of this.#exact) {
			const isLonger = start.length > (longest?.name.length ?? 0) && start.length < name.length;
			if (isLonger && name.startsWith(start)) longest = decision;
		}
		return longest;
	}

	/** Returns all decisions for names that begin with `prefix`, those of prefixes first. */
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
	 * Returns the position of the first prefix that sorts after the name. It looks only at prefixes whose decision exists already, because
	 * `of` calls it while it adds them.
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

	#firstFrom(prefix: string): number {
		const after = this.#firstAfter(prefix);
		return this.#prefixes[after - 1] === prefix ? after - 1 : after;
	}
}

function merged(rules: readonly Rule[], wider: Decision | undefined): Decision {
	const ordered = [...rules].sort((a, b) => precedence.indexOf(a.level) - precedence.indexOf(b.level));
	const [first, ...others] = ordered as [Rule, ...Rule[]];
	return { name: first.name, level: first.level, rules: [first, ...others], wider };
}

function addByName(groups: Map<string, Rule[]>, rule: Rule): void {
	const same = groups.get(rule.name);
	if (same === undefined) groups.set(rule.name, [rule]);
	else same.push(rule);
}
