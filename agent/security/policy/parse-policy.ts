import { type Steps, withoutPause } from "../../../lib/async/steps.ts";
import { DiscoError } from "../../../lib/errors.ts";
import {
	type ConfigEntry,
	type ConfigNode,
	type ConfigObject,
	type Position,
	readLenientConfig,
} from "../../../lib/hcl/index.ts";
import { quoteShort } from "../../../lib/text/index.ts";
import { nearest } from "../../../lib/text/nearest.ts";
import type { Resource } from "./authorizer.ts";
import { type Level, namedResources, type Policy, type Rule, unnamedResources } from "./rule.ts";

/**
 * Resources that are accepted but ignored. Policies from Consul clusters with a service mesh contain them, but disco
 * has no such features.
 */
const ignoredResources: readonly string[] = ["mesh", "peering"];
/** The keys of resources without names, whose rules have the form `operator = "read"`. */
const unnamedKeys: readonly string[] = [...unnamedResources, ...ignoredResources];
const knownKeys: readonly string[] = [
	...namedResources,
	...namedResources.map((each) => `${each}_prefix`),
	...unnamedKeys,
];

/** Maximum number of problems that one error lists. */
const errorsMax = 20;
/** Maximum number of warnings for a policy. */
const warningsMax = 100;
/** Number of entries, blocks and strings to process between yields. */
const itemsPerStep = 512;

/**
 * Parses a policy's rules, in HCL or JSON. Unknown resources are accepted with a warning, because Consul accepts them
 * too.
 *
 * Fails with `CONFIG_SYNTAX`, or with `CONFIG_VALUE_INVALID` and one line per problem. Every line begins with
 * `NAME:LINE:COLUMN: `.
 */
export function parsePolicy(text: string, name: string): Policy {
	return withoutPause(parsePolicyInSteps(text, name));
}

/** Works like `parsePolicy`, but yields regularly so that a large policy does not block other work. */
export function* parsePolicyInSteps(text: string, name: string): Steps<Policy> {
	const reader = new RuleReader(name);
	if (/\S/.test(text)) yield* reader.readAll(yield* readLenientConfig(text, name));

	if (reader.errors.length > 0) {
		const { errors } = reader;
		const lines = errors.length > errorsMax ? [...errors.slice(0, errorsMax), "and more"] : errors;
		throw new DiscoError("CONFIG_VALUE_INVALID", lines.join("\n"));
	}

	return { name, rules: reader.rules, warnings: reader.warnings };
}

/** Converts a parsed HCL or JSON document to rules, and collects errors and warnings. */
class RuleReader {
	readonly rules: Rule[] = [];
	readonly errors: string[] = [];
	readonly warnings: string[] = [];
	readonly #policyName: string;
	#itemCount = 0;

	constructor(policy: string) {
		this.#policyName = policy;
	}

	*readAll(top: ConfigObject): Steps<void> {
		const unnamedEntries: ConfigEntry[] = [];
		for (const entry of top.entries) {
			if (this.#isPauseDue()) yield;

			const key = entry.key.toLowerCase();
			const resource = namedResources.find((each) => key === each || key === `${each}_prefix`);
			if (resource !== undefined) yield* this.#readNamed(entry, resource, key === resource ? "exact" : "prefix");
			else if (unnamedKeys.includes(key)) unnamedEntries.push(entry);
			else this.#warnUnknown(entry, "resource", knownKeys);
		}

		for (const key of unnamedKeys) this.#readUnnamed(findLastEntry(unnamedEntries, key, this.#warnOverridden), key);
	}

	#isPauseDue(): boolean {
		return ++this.#itemCount % itemsPerStep === 0;
	}

	/** Reads a rule without a name, such as `operator = "read"`. An empty string is the same as no rule. */
	#readUnnamed(entry: ConfigEntry | undefined, key: string): void {
		if (entry === undefined || entry.value.kind === "null") return;
		if (entry.value.kind === "string" && entry.value.value === "") return;

		const level = this.#readLevel(entry.value, key, /* allowsList */ false);
		const resource = unnamedResources.find((each) => each === key);
		if (level === undefined || resource === undefined) return;
		this.rules.push({ resource, match: "whole", name: "", level, policy: this.#policyName, line: entry.at.line });
	}

	/**
	 * Reads the blocks of a resource with names: `key "a" { ... }`, `{"key": {"a": { ... }}}`, and lists of these
	 * objects.
	 */
	*#readNamed({ key, value, at }: ConfigEntry, resource: Resource, match: "exact" | "prefix"): Steps<void> {
		if (value.kind === "null") return;

		const objects = value.kind === "list" ? value.items : [value];
		for (const object of objects) {
			if (this.#isPauseDue()) yield;
			if (object.kind !== "object") {
				this.#error(at, `${key} needs a name and a block, as in ${key} "web" { policy = "read" }`);
				continue;
			}
			for (const entry of object.entries) yield* this.#readBlocks(entry, key, resource, match);
		}
	}

	// Reads the rules for one name. In JSON, the name may have a list of blocks.
	*#readBlocks(entry: ConfigEntry, key: string, resource: Resource, match: "exact" | "prefix"): Steps<void> {
		if (this.#isPauseDue()) yield;
		const { key: name, value, at } = entry;
		const path = `${key} ${quoteShort(name)}`;

		if (value.kind === "string" && name.toLowerCase() === "policy") {
			// `key_prefix { policy = "read" }` has no name, and Consul reads it as a rule for the name "policy".
			this.#warn(at, `${key} has no name, so the rule is for the name "${name}"; use ${key} "NAME" { ... }`);
			this.#add(this.#readLevel(value, path, resource === "key"), { resource, match, name, at });
			return;
		}

		for (const block of value.kind === "list" ? value.items : [value]) {
			if (this.#isPauseDue()) yield;
			if (block.kind === "object") yield* this.#readBlock(block, path, { resource, match, name, at });
			else this.#error(at, `${path} needs a block, as in ${path} { policy = "read" }`);
		}
	}

	// Reads one block, such as `{ policy = "read" }`. `path` describes the rule in messages, for example `key "a"`.
	*#readBlock(block: ConfigObject, path: string, rule: RuleHeader): Steps<void> {
		const fields = rule.resource === "service" ? ["policy", "intentions"] : ["policy"];
		for (const entry of block.entries) {
			if (this.#isPauseDue()) yield;
			if (!fields.includes(entry.key.toLowerCase())) this.#warnUnknown(entry, `field in ${path}:`, fields);
		}

		const policy = findLastEntry(block.entries, "policy", this.#warnOverridden);
		if (policy === undefined || policy.value.kind === "null") {
			this.#error(rule.at, `${path} has no policy; use ${path} { policy = "read" }`);
		} else this.#add(this.#readLevel(policy.value, path, rule.resource === "key"), rule);

		// `intentions` is validated for compatibility with Consul, but has no effect.
		const intentions =
			rule.resource === "service" ? findLastEntry(block.entries, "intentions", this.#warnOverridden) : undefined;
		if (intentions === undefined) return;
		const isEmpty = intentions.value.kind === "string" && intentions.value.value === "";
		if (!isEmpty) this.#readLevel(intentions.value, `intentions of ${path}`, /* allowsList */ false);
	}

	#add(level: Level | undefined, { resource, match, name, at }: RuleHeader): void {
		if (level === undefined) return;
		this.rules.push({ resource, match, name, level, policy: this.#policyName, line: at.line });
	}

	/** Reads a level case-insensitively, as Consul does. `list` is valid only if `allowsList` is true. */
	#readLevel(node: ConfigNode, path: string, allowsList: boolean): Level | undefined {
		const level = node.kind === "string" ? node.value.toLowerCase() : undefined;
		if (level === "deny" || level === "read" || level === "write" || (allowsList && level === "list")) return level;

		const found = describeNode(node);
		const expected = allowsList ? "deny, read, list or write" : "deny, read or write";
		this.#error(node.at, `${path}: expected ${expected}, but got ${found}`);
		return undefined;
	}

	#warnUnknown(entry: ConfigEntry, kind: string, known: readonly string[]): void {
		// People write comments in JSON as {"//": "..."}.
		if (entry.key === "//" || this.warnings.length >= warningsMax) return;

		const suggestion = nearest(entry.key.toLowerCase(), known);
		const advice = suggestion === undefined ? "" : `; did you mean ${suggestion}?`;
		this.#warn(entry.at, `unknown ${kind} ${quoteShort(entry.key)} has no effect${advice}`);
	}

	readonly #warnOverridden = (entry: ConfigEntry, last: ConfigEntry) => {
		this.#warn(entry.at, `${entry.key} is set again on line ${last.at.line}, and only the last value is used`);
	};

	#error(at: Position, text: string): void {
		// Keep one error more than the limit, so that the caller can tell that some were left out.
		if (this.errors.length <= errorsMax) this.errors.push(`${formatPosition(at)}: ${text}`);
	}

	#warn(at: Position, text: string): void {
		if (this.warnings.length < warningsMax) this.warnings.push(`${formatPosition(at)}: ${text}`);
	}
}

const kindDescriptions = { bool: "a boolean", null: "null", list: "a list", object: "a block" } as const;

function describeNode(node: ConfigNode): string {
	if (node.kind === "string") return quoteShort(node.value);
	return node.kind === "number" ? node.text : kindDescriptions[node.kind];
}

/** The part of a rule that comes before its block, and its position in the text. */
type RuleHeader = Pick<Rule, "resource" | "match" | "name"> & { readonly at: Position };

function formatPosition({ file, line, column }: Position): string {
	return `${file}:${line}:${column}`;
}

/** Returns the last entry with this key, and reports each earlier one. */
function findLastEntry(
	entries: readonly ConfigEntry[],
	key: string,
	onOverridden: (entry: ConfigEntry, last: ConfigEntry) => void,
): ConfigEntry | undefined {
	const same = entries.filter((entry) => entry.key.toLowerCase() === key);
	const last = same.at(-1);
	if (last !== undefined) for (const entry of same.slice(0, -1)) onOverridden(entry, last);
	return last;
}
