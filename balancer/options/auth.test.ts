import { expect, test } from "vitest";
import { auth } from "./auth.ts";
import type { UserList } from "./auth-users.ts";

const ada = { Name: "ada", Value: `$5$salt$${"a".repeat(43)}` };
const bob = { Name: "bob", Value: `$5$salt$${"b".repeat(43)}` };
const eve = { Name: "eve", Value: `$apr1$salt$${"e".repeat(22)}` };
const listOf = (...members: (typeof ada)[]): UserList => ({ users: members.map(({ Name, Value }) => [Name, Value]) });
const users = new Map<string, UserList>([
	["staff", listOf(ada, bob)],
	["admins", listOf(ada)],
	["mixed", listOf(bob, eve)],
	["broken", { problem: "it has no users" }],
]);

test("a label names one user list", () => {
	expect(auth.read?.("staff", "", undefined)).toEqual(["staff"]);
});

test.each(["", "staff,admins", "../staff", "ada:password"])("rejects the name %j", (text) => {
	expect(() => auth.read?.(text, "", undefined)).toThrow(expect.objectContaining({ code: "VALUE_WRONG" }));
});

test("the option counts as a protection, and only for HTTP", () => {
	expect(auth).toMatchObject({ label: "AUTH", rejects: "clients", changesAccess: true });
	expect(auth.worksWithTcp).toBeUndefined();
});

test("a second list is required too, and does not replace the first one", () => {
	const both = auth.add?.(["staff"], ["admins"]) ?? [];

	expect(both).toEqual(["staff", "admins"]);
	expect(auth.describe?.(both)).toMatch(/staff and admins/);
});

test.each<[string, string[], RegExp | undefined]>([
	["usable lists", ["staff", "admins"], undefined],
	["10 lists", Array(10).fill("staff"), undefined],
	["11 lists", Array(11).fill("staff"), /more than 10/],
	["a missing list", ["missing"], /disco\/routes\/users\/missing .*does not exist/],
	["an unusable second list", ["staff", "broken"], /disco\/routes\/users\/broken .*it has no users/],
])("a route is disabled unless all its lists can be checked: %s", (_, names, reason) => {
	const problem = auth.unmetRequirement?.(names, { users, partials: new Set(), kind: "haproxy" });

	expect(problem).toEqual(reason && expect.stringMatching(reason));
});

test.each<[string[] | undefined, object]>([
	[undefined, {}],
	[["staff"], { Auth: "staff", Users: [ada, bob] }],
	[["staff", "admins"], { Auth: "staff", Users: [ada, bob], MoreUsers: [[ada]] }],
	[["missing"], { Auth: "missing" }],
	[["staff", "broken"], { Auth: "staff", Users: [ada, bob], MoreUsers: [[]] }],
	[["mixed"], { Auth: "mixed", Users: [bob], HtpasswdUsers: [[eve]] }],
	[["admins", "mixed"], { Auth: "admins", Users: [ada], MoreUsers: [[bob]], HtpasswdUsers: [[], [eve]] }],
])("templates get each list of %j, and an unusable list admits no user", (names, expected) => {
	const fields = auth.fields?.(names, { users, authBackends: new Map() });

	expect(fields).toEqual({ Auth: "", Users: [], MoreUsers: [], HtpasswdUsers: [], ...expected });
	expect(Object.keys(auth.types ?? {})).toEqual(["Users", "MoreUsers", "HtpasswdUsers"]);
});
