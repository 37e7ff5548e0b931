import { expect, test } from "vitest";
import { encodeRoutersMeta, parseRoutersMeta, type Router } from "./translated-routers.ts";

const routers = Array.from(
	{ length: 30 },
	(_, at): Router => ({
		name: `router-${at}`,
		priority: at === 0 ? 9e18 : 15 - at,
		scheme: at % 2 === 0 ? "http" : "https",
		mayUseBothSchemes: at % 3 === 0,
		isFullyTranslated: at % 5 === 0,
		protections: ["0a1b", "redirect"].slice(0, at % 3),
		matches: [
			{ host: "*.example.com", path: "/API/", isClaimed: true },
			{ host: "~", regexp: "^(a|b);$", path: "", isClaimed: false },
		],
	}),
);

test("routers pass through values of at most 512 bytes", () => {
	const meta = encodeRoutersMeta(routers);
	expect(Math.max(...meta.map(([, value]) => value.length))).toBe(512);
	expect(parseRoutersMeta(Object.fromEntries(meta))).toEqual(routers);
	expect(parseRoutersMeta({})).toEqual([]);
});

test("a missing part and a pattern that is not plain are noticed", () => {
	expect(parseRoutersMeta(Object.fromEntries(encodeRoutersMeta(routers).slice(0, -1)))).toBeUndefined();
	expect(parseRoutersMeta({ translated_routers_1: "a|1|http|exact||~a+*;" })).toBeUndefined();
});
