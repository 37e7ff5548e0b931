import { expect, test } from "vitest";
import { compile } from "../compile.ts";
import { parseClaims } from "./labels.ts";
import { claimFor } from "./testing/claims.ts";

/** Returns the hidden paths of an instance that serves a.test and b.test, and protects a.test/admin by default. */
function hiddenBy(labels: Record<string, string>): readonly string[] {
	const Meta = { route: "a.test,b.test", route_2: "a.test/admin", ...labels };
	const sets = new Map(Object.entries({ office: "allow=192.0.2.0/24", fast: "compress=true" }));
	const input = {
		claims: parseClaims(claimFor("a.test", {}, { Meta }).instance, false),
		records: { users: new Map(), reserved: new Map(), owners: new Map(), sets },
		settings: { kind: "haproxy", tcpPorts: [], partials: new Set<string>() } as const,
		nginxProxyFiles: { paths: {}, hasDirs: false, problem: undefined },
		template: { text: "", builtIn: "" },
		...{ numbers: new Map(), backendCount: 0, nowMs: 0 },
	};
	const routes = [...compile(input, undefined).table.routes.values()];
	return routes.flatMap(({ address, options }) => options.hiddenPaths?.map((path) => address.host + path) ?? []);
}

const lan = { route_2_allow: "lan" };

test.each<[string, Record<string, string>]>([
	["an allow list", lan],
	["a set", { route_2_use: "office" }],
	["a misspelt option", { route_2_alow: "lan" }],
	["a missing set", { route_2_use: "unknown" }],
	["more than the whole site", { ...lan, route_allow: "cloudflare" }],
	["an allow list, and the host has another ROUTE", { ...lan, route: "a.test", route_3: "b.test" }],
])("a second host hides a path that is protected by %s", (_, labels) => {
	expect(hiddenBy(labels)).toEqual(["b.test/admin"]);
});

test("a second host hides a protected path that both routes rewrite to the same place", () => {
	const site = { route: "a.test/shop,b.test/shop", route_rewrite: "/" };
	const admin = { ...lan, route_2: "a.test/shop/admin", route_2_rewrite: "/admin" };

	expect(hiddenBy({ ...site, ...admin })).toEqual(["b.test/shop/admin"]);
});

test.each<[string, Record<string, string>]>([
	["the path is protected on both hosts", { ...lan, route_2: "a.test/admin,b.test/admin" }],
	["the path is open there on purpose", { ...lan, route_3: "b.test/admin" }],
	["the path only has a rate limit", { route_2_limit: "1/1s" }],
	["the path repeats the site's protection", { ...lan, route_allow: "lan", route_2_limit: "1/1s" }],
	["the path's set protects nothing", { route_2_use: "fast" }],
	["the host has a protection of its own", { ...lan, route: "a.test", route_3: "b.test", route_3_allow: "tailscale" }],
	["the host is private", { ...lan, route: "a.test,b.internal" }],
	["the host only redirects", { ...lan, route: "a.test", route_redirect_from: "b.test" }],
	["the host serves another path", { ...lan, route: "a.test,b.test/ad" }],
	["the first host serves nothing else", { ...lan, route: "b.test" }],
	["the instance gets another path", { ...lan, route_2_rewrite: "/internal" }],
	["the labels are nginx-proxy's", { ...lan, translated_from: "nginx-proxy 0" }],
])("nothing is hidden if %s", (_, labels) => {
	expect(hiddenBy(labels)).toEqual([]);
});
