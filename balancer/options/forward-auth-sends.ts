import type { RouteOption } from "./option.ts";
import { invalidValue, parseList } from "./values.ts";

export const forwardAuthSends: RouteOption<readonly string[]> = {
	label: "FORWARD_AUTH_SENDS",
	example: "Cookie,Accept",
	meaning: "sends only these request headers to the route's forward auth services",
	read(text) {
		const names = parseList(text.toLowerCase());
		if (names.some((name) => !/^[a-z0-9][\w-]{0,99}$/.test(name))) throw invalidValue("a list of header names");
		return names;
	},
	// When lists are merged, only the headers in both are sent. Host is always sent anyway, and adding it keeps the
	// result from being empty, which would mean no restriction.
	add: (previous, later) => ["host", ...previous.filter((name) => later.includes(name))],
	needs: "FORWARD_AUTH",
	rejects: "clients",
	changesAccess: true,
	describe: (names) => `forward auth receives ${names.join(", ")}`,
	fields: (AuthSends = []) => ({ AuthSends }),
};
