import { expect, test } from "vitest";
import { compilePermissions, parsePolicy } from "../../policy/index.ts";
import { Requester, type RuleDependencies } from "./requester.ts";
import { sessionRules } from "./session-rules.ts";

const policy = `
session "writable" { policy = "write" }
session "readable" { policy = "read" }
node_prefix "" { policy = "write" }
key_prefix "open/" { policy = "read" }`;
const permissions = compilePermissions([parsePolicy(policy, "")], "deny");

const sessionOn = (node: string, ...keys: string[]) => ({ id: `on-${node}`, node, keys });
const stored = ["writable", "readable", "hidden"].map((node) => sessionOn(node));
const state = { session: (id: string) => ({ value: stored.find((session) => session.id === id) }) };
const requester = new Requester({ accessorId: "a", permissions }, true, { state } as unknown as RuleDependencies);

/** Runs a step of a method's rule. The tests pass only the fields that the rules read. */
function run(method: keyof typeof sessionRules, step: "authorize" | "redact", argument: unknown): unknown {
	const rule = sessionRules[method] as unknown as Record<typeof step, (from: Requester, argument: unknown) => unknown>;
	return rule[step](requester, argument);
}

test.each([
	["create", (node: string) => ({ node })],
	["destroy", (node: string) => `on-${node}`],
	["renew", (node: string) => `on-${node}`],
] as const)("%s needs session:write on the session's node", (method, argumentFor) => {
	const authorize = (node: string) => () => run(method, "authorize", argumentFor(node));
	const denied = expect.objectContaining({ code: "PERMISSION_DENIED" });

	expect(authorize("writable")).not.toThrow();
	expect(authorize("readable")).toThrow(denied);
	expect(authorize("hidden")).toThrow(denied);
});

test.each(["destroy", "renew"] as const)("%s needs no permission for a session that does not exist", (method) => {
	expect(() => run(method, "authorize", "unknown")).not.toThrow();
});

test.each([
	["a readable session", sessionOn("readable"), { value: sessionOn("readable") }],
	["a hidden session", sessionOn("hidden"), { value: undefined, filteredByAcls: true }],
	["no session", undefined, { value: undefined }],
])("get shows only what the token may read: %s", async (_, value, expected) => {
	expect(await run("get", "redact", { index: 7, value })).toEqual({ index: 7, ...expected });
});

test.each(["list", "node", "locks"] as const)("%s hides the sessions of unreadable nodes", async (method) => {
	const readable = [sessionOn("writable", "open/a"), sessionOn("readable")];
	const value = [sessionOn("hidden", "open/b"), ...readable];

	expect(await run(method, "redact", { value })).toEqual({ value: readable, filteredByAcls: true });
	expect(await run(method, "redact", { value: readable })).toEqual({ value: readable });
});

test("the list of locks hides the keys that the token may not read", async () => {
	const complete = sessionOn("writable", "open/a");
	const value = [complete, sessionOn("readable", "secret/b", "open/c")];

	expect(await run("locks", "redact", { value })).toEqual({
		value: [complete, sessionOn("readable", "open/c")],
		filteredByAcls: true,
	});
});
