import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { formatRule, parsePolicy } from "./index.ts";
import { quoteHcl } from "./rule.ts";

function rulesOf(text: string): string[] {
	return parsePolicy(text, "web").rules.map((rule) => `${rule.line} ${formatRule(rule)}`);
}

describe("parsePolicy", () => {
	it.each([
		[
			"blocks",
			'key "a" { policy = "read" }\nkey_prefix "" {\n\tpolicy = "write"\n}',
			["1 key|a|read", "2 key_prefix||write"],
		],
		[
			"values of resources without names",
			'acl = "read" operator = "write"\nkeyring = ""',
			["1 acl = read", "1 operator = write"],
		],
		["bare names", 'node web-1 { policy = "read" }', ["1 node|web-1|read"]],
		["any case", 'SERVICE "Web" { Policy = "WRITE" }', ["1 service|Web|write"]],
		[
			"an object of names",
			'event = { a = { policy = "read" } b = { policy = "deny" } }',
			["1 event|a|read", "1 event|b|deny"],
		],
		["JSON", '{"key_prefix": {"a/": {"policy": "list"}},\n "acl": "read"}', ["1 key_prefix|a/|list", "2 acl = read"]],
		[
			"JSON with lists",
			'{"query": [{"a": {"policy": "read"}}, {"b": [{"policy": "deny"}]}]}',
			["1 query|a|read", "1 query|b|deny"],
		],
		[
			"Windows line ends",
			'\ufeffkey "a" {\r\n policy = "read"\r\n}\r\nkey "b" { policy = "read" }',
			["1 key|a|read", "4 key|b|read"],
		],
		[
			"the same rule twice",
			'key "a" { policy = "read" }\nkey "a" { policy = "deny" }',
			["1 key|a|read", "2 key|a|deny"],
		],
		[
			"rules of a service mesh",
			'mesh = "read" peering = "deny" service "a" { policy = "read" intentions = "write" }',
			["1 service|a|read"],
		],
		[
			"JSON with a last comma",
			'{"key": {"a,}": {"policy": "read",\n},}\n,"acl": "read", }',
			["1 key|a,}|read", "3 acl = read"],
		],
		["nothing", " \n", []],
	])("reads %s", (_name, text, rules) => {
		const expected = rules.map((rule) => {
			const [start, name, level] = rule.split("|");
			return name === undefined
				? rule.replace(/(\w+)$/, '"$1"')
				: `${start} ${JSON.stringify(name)} { policy = "${level}" }`;
		});
		expect(rulesOf(text)).toEqual(expected);
		expect(parsePolicy(text, "web").warnings).toEqual([]);
	});

	it.each([
		[
			"an unknown resource",
			'keey "a" { policy = "read" }',
			[],
			'web:1:1: unknown resource "keey" has no effect; did you mean key?',
		],
		[
			"an unknown field",
			'key "a" { policy = "read" sentinel { } }',
			["1 a"],
			'web:1:27: unknown field in key "a": "sentinel" has no effect',
		],
		[
			"a value that is set twice",
			'acl = "write"\nacl = "read"',
			["2 acl"],
			"web:1:1: acl is set again on line 2, and only the last value is used",
		],
		[
			"a missing name",
			'key_prefix { policy = "read" }',
			["1 policy"],
			'web:1:14: key_prefix has no name, so the rule is for the name "policy"',
		],
	])("accepts %s with a warning", (_name, text, rules, warning) => {
		const policy = parsePolicy(text, "web");
		expect(policy.rules.map(({ line, name, resource }) => `${line} ${name || resource}`)).toEqual(rules);
		expect(policy.warnings).toHaveLength(1);
		expect(policy.warnings[0]).toContain(warning);
	});

	it.each([
		['\nkey "a" { policy = "zap" }', 'web:2:20: key "a": expected deny, read, list or write, but got "zap"'],
		['service "a" { policy = "list" }', 'web:1:24: service "a": expected deny, read or write, but got "list"'],
		[
			'service "a" { policy = "read" intentions = "zap" }',
			'web:1:44: intentions of service "a": expected deny, read or write, but got "zap"',
		],
		['acl = "list"', 'web:1:7: acl: expected deny, read or write, but got "list"'],
		["operator = true", "web:1:12: operator: expected deny, read or write, but got a boolean"],
		['mesh = "zap"', 'web:1:8: mesh: expected deny, read or write, but got "zap"'],
		['key "a" { }', 'web:1:5: key "a" has no policy; use key "a" { policy = "read" }'],
		['key = "read"', 'web:1:1: key needs a name and a block, as in key "web" { policy = "read" }'],
		['{"key": {"a": "read"}}', 'web:1:10: key "a" needs a block, as in key "a" { policy = "read" }'],
		['key "a" { policy = read }', "web:1:20: expected a value"],
		['key "a" {\n', 'web:1:9: expected "}"'],
		[
			'key "a" { policy = "x" }\nkey "b" { policy = "y" }',
			'web:2:20: key "b": expected deny, read, list or write, but got "y"',
		],
	])("refuses %j", (text, message) => {
		expect(() => parsePolicy(text, "web")).toThrow(message);
	});

	it("reads every name as it was written", () => {
		const part = fc.oneof(
			fc.integer({ min: 1, max: 0xd7ff }).map((code) => String.fromCodePoint(code)),
			fc.constantFrom("${", '"', "\\", "\n", "\u2028", "\u{e0041}"),
		);
		fc.assert(
			fc.property(fc.array(part, { maxLength: 5 }), (parts) => {
				const name = parts.join("");
				expect(quoteHcl(name)).toMatch(/^[^\n\r]*$/);
				const [rule] = parsePolicy(`key ${quoteHcl(name)} { policy = "read" }`, "web").rules;
				expect(rule?.name).toBe(name);
			}),
			{ numRuns: 500 },
		);
	});
});
