import { expect, test } from "vitest";
import { hasNonExpiringPermissions } from "./open-http.ts";

test.each([
	["a permanent token", true, { getPermissions: () => ({ expiresMs: Number.POSITIVE_INFINITY }) }],
	["a token that expires", false, { getPermissions: () => ({ expiresMs: 1 }) }],
	["a token that another server must look up", false, { getPermissions: () => Promise.reject(new Error("unknown")) }],
	[
		"a token whose denials are counted",
		false,
		{ countsOnly: true, getPermissions: () => ({ expiresMs: Number.POSITIVE_INFINITY }) },
	],
])("the responses for %s may be cached: %s", (_, expected, permissions) => {
	expect(hasNonExpiringPermissions(permissions as never, "t")).toBe(expected);
});
