import { expect, test } from "vitest";
import { anonymousToken } from "../../policy/index.ts";
import { queryRules } from "./query-rules.ts";
import { decide, neededBy, requesterWith, runStep } from "./testing/rule-steps.ts";

const query = (name: string, fields = {}) => ({ id: name, name, template: { type: "" }, token: "", ...fields });
const catchAll = query("", { template: { type: "name_prefix_match" } });
const state = { preparedQuery: (id: string) => ({ value: id === "theirs" ? query(id) : undefined }) };

test.each([
	["create", query("mine"), "query:write:mine"],
	["create", catchAll, "query:write"],
	["create", query(""), ""],
	["update", query("mine", { id: "theirs" }), "query:write:mine query:write:theirs"],
	["update", query("", { id: "theirs" }), "query:write:theirs"],
	["delete", "theirs", "query:write:theirs"],
	["delete", "unknown", ""],
] as const)("%s of %j needs %j", (method, argument, grants) => {
	expect(neededBy(queryRules[method], grants, [argument], { state })).toBe(grants);
});

test.each([
	["", "query:write", "PERMISSION_DENIED"],
	["", "acl:write", "allowed"],
	["mine", "query:write:mine", "allowed"],
])("the anonymous token creates the query %j with %s: %s", (name, grants, outcome) => {
	const requester = requesterWith(grants, {}, { accessorId: anonymousToken.accessorId });
	expect(decide(queryRules.create, requester, query(name))).toBe(outcome);
});

test.each(["get", "explain"] as const)(
	"%s needs query:read, and shows the stored token only to acl:write",
	(method) => {
		const shown = (grants: string, value: unknown) =>
			runStep(queryRules[method], "redact", requesterWith(grants), { value });
		const withToken = (name: string, token: string) => query(name, { token });

		expect(() => shown("query:read:other", query("a"))).toThrow("Permission denied");
		expect(shown("query:read:a", query("a"))).toEqual({ value: query("a") });
		expect(shown("query:read:a", withToken("a", "secret"))).toEqual({ value: withToken("a", "<hidden>") });
		expect(shown("", withToken("", "secret"))).toEqual({ value: withToken("", "<hidden>") });
		expect(shown("acl:write", withToken("a", "secret"))).toEqual({ value: withToken("a", "secret") });
		expect(shown("", undefined)).toEqual({});
	},
);

test.each([
	["query:read:a", [query("a"), query("b")], { value: [query("a")], filteredByAcls: true }],
	["query:read:a", [query("a"), query("")], { value: [query("a")] }],
	["query:read:a query:read", [query("")], { value: [] }],
	[
		"query:read:a",
		[query("a"), query("a", { token: "secret" })],
		{ value: [query("a"), query("a", { token: "<hidden>" })] },
	],
	["acl:write", [query(""), query("b", { token: "secret" })], undefined],
])("%s lists of %j", async (grants, value, expected) => {
	expect(await runStep(queryRules.list, "redact", requesterWith(grants), { value })).toEqual(expected ?? { value });
});

test.each(["execute", "instances"] as const)(
	"%s returns what the query's token, or else the caller, may read",
	async (method) => {
		const deps = {
			requesterPermissions: () => requesterWith("node:read:n1 service:read:web"),
			getPermissions: () => requesterWith("node:read:n1 service:read:db service:read:web"),
		};
		const [web, db] = ["web", "db"].map((service) => ({ node: { node: "n1" }, service: { service } }));
		const run = (token: string, queryToken: string) => {
			type Options = { readable: (instances: unknown[], token: string) => Promise<unknown> };
			const read = async (_a: unknown, _b: unknown, { readable }: Options) => ({
				value: await readable([web, db], queryToken),
			});
			return runStep(queryRules[method], "wrapWithLookup", deps, read, "", {}, { token });
		};

		expect(await run("caller", "")).toEqual({ value: [web], filteredByAcls: true });
		expect(await run("", "")).toEqual({ value: [web] });
		expect(await run("caller", "stored")).toEqual({ value: [web, db] });
	},
);

test("a list with nothing to hide stays the same object, because its encoding is cached", async () => {
	const result = { value: [query("a")] };
	const shown = (await runStep(queryRules.list, "redact", requesterWith("query:read:a"), result)) as typeof result;
	expect(shown.value).toBe(result.value);
});
