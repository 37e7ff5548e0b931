import { routeKeys } from "../../protocol/routes/index.ts";
import { sliceOf } from "../../template/gotmpl/index.ts";
import template from "./auth.ctmpl";
import { isHtpasswdHash } from "./auth-users.ts";
import type { RouteOption } from "./option.ts";
import { namedValues, parseName, union } from "./values.ts";

/**
 * The value lists the names of user lists, because a route and each of its option sets can contribute one. A user must
 * be in all of them, with the same password.
 */
export const auth: RouteOption<readonly string[]> = {
	label: "AUTH",
	example: "staff",
	meaning: "requires [basic auth](#basic-auth) with the users in the key `disco/routes/users/staff`",
	read: (text) => [parseName(text, "the name of a user list")],
	add: union,
	rejects: "clients",
	changesAccess: true,
	unmetRequirement(names, { users }) {
		// All lists are checked on one line of HAProxy's configuration. A line can have 64 words, and each list takes
		// three.
		if (names.length > 10) return "its option sets use more than 10 user lists";

		for (const name of names) {
			const list = users.get(name) ?? { problem: "the key does not exist" };
			if ("problem" in list) return `the users in ${routeKeys.users}${name} cannot be used: ${list.problem}`;
		}
		return undefined;
	},
	describe: (names) => `users ${names.join(" and ")}`,
	fields(names, { users }) {
		const lists = (names ?? []).map((name) => {
			const list = users.get(name);
			return list === undefined || "problem" in list ? [] : list.users.map(([Name, Value]) => ({ Name, Value }));
		});

		// HAProxy checks most hashes itself. Those in the two `htpasswd` formats that it does not support are listed
		// separately, for auth.lua.
		const [Users = [], ...MoreUsers] = lists.map((list) => list.filter(({ Value }) => !isHtpasswdHash(Value)));
		const htpasswdLists = lists.map((list) => list.filter(({ Value }) => isHtpasswdHash(Value)));

		return {
			Auth: names?.[0] ?? "",
			Users,
			MoreUsers,
			HtpasswdUsers: htpasswdLists.flat().length > 0 ? htpasswdLists : [],
		};
	},
	types: { Users: namedValues, MoreUsers: sliceOf(namedValues), HtpasswdUsers: sliceOf(namedValues) },
	template,
};
