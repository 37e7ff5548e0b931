import { expect, it } from "vitest";
import type { RouteOptions } from "../options/list.ts";
import type { Claim } from "./labels.ts";
import { canServeWith, describeDisagreement, isProtectedBy, mergeProtection } from "./protection.ts";
import { claimFor, routeFor } from "./testing/claims.ts";

const staff = { auth: ["staff"] };
const everyone = { allow: [["0.0.0.0/0"]] };
const limit = (requests: number) => ({ limit: { requests, seconds: 1 } });
const login = (service: string) => ({ forwardAuth: [{ service, path: "/" }] });
const headers = { forwardAuthHeaders: ["x-user"] };

it.each<[string, RouteOptions, RouteOptions, boolean]>([
	["a.example.com", staff, staff, true],
	["a.example.com", staff, { auth: ["staff"] }, true],
	["a.example.com", staff, {}, false],
	["a.example.com", staff, { auth: ["guests"] }, false],
	["a.example.com", staff, { auth: ["guests", "staff"] }, true],
	["a.example.com", { auth: ["guests", "staff"] }, staff, false],
	["a.example.com", { ...staff, ...limit(5) }, staff, false],
	["a.example.com", limit(5), limit(5), true],
	["a.example.com", limit(5), limit(9), false],
	["a.example.com", { httpsOnly: true, compress: true }, {}, true],
	["a.example.com", { allow: [["10.0.0.0/8"]] }, everyone, false],
	["a.example.com", {}, everyone, true],
	["a.internal", {}, everyone, false],
	["a.internal", {}, staff, true],
	["a.internal", everyone, { ...everyone, ...staff }, true],
])("an instance of %s with %j is protected by %j: %s", (host, options, applied, expected) => {
	const claim = claimFor(host, options);

	expect([isProtectedBy(claim, applied), canServeWith(claim, applied)]).toEqual([expected, expected]);
});

it("a claim without an address has no private name to protect", () => {
	expect(isProtectedBy({ ...claimFor("a.internal"), address: undefined }, everyone)).toBe(true);
});

it.each<[RouteOptions, RouteOptions, boolean]>([
	[{ strip: ["/api"] }, { strip: ["/api"] }, true],
	[{ strip: ["/api"] }, {}, false],
	[{}, { rewrite: "/admin" }, false],
	[{ rewrite: "/public" }, { rewrite: "/admin" }, false],
	[{}, { compress: true }, true],
])("an instance with %j gets requests in the form that it expects from %j: %s", (options, applied, expected) => {
	expect(canServeWith(claimFor("a.example.com", options), applied)).toBe(expected);
});

it.each<[string, RouteOptions, RouteOptions[], RouteOptions]>([
	[
		"adds the protection of all others",
		{ compress: true },
		[staff, limit(5)],
		{ compress: true, ...staff, ...limit(5) },
	],
	["keeps its own protection", staff, [{}], staff],
	["takes no other settings", {}, [{ compress: true, rewrite: "/admin", httpsOnly: true }], {}],
	["takes a stricter value", staff, [{ auth: ["staff", "admins"] }], { auth: ["staff", "admins"] }],
	["takes no weaker value", { auth: ["staff", "admins"] }, [staff], { auth: ["staff", "admins"] }],
	["keeps the order of an equal value", { auth: ["a", "b"] }, [{ auth: ["b", "a"] }], { auth: ["a", "b"] }],
	[
		"keeps the earlier of conflicting values",
		staff,
		[{ auth: ["guests"] }, limit(5), limit(1)],
		{ ...staff, ...limit(5) },
	],
	["takes a login with its headers", {}, [{ ...login("a"), ...headers }], { ...login("a"), ...headers }],
	["takes no headers of another login", login("a"), [{ ...login("b"), ...headers }], login("a")],
	[
		"takes a login whatever Traefik's rules are",
		{ leftToOthers: { except: ["/a"], only: [] } },
		[{ leftToOthers: { except: ["/b"], only: [] }, ...staff }],
		{ leftToOthers: { except: ["/a"], only: [] }, ...staff },
	],
])("the deciding instance %s", (_, deciding, others, expected) => {
	const claims = others.map((options) => claimFor("a.example.com", options));

	expect(mergeProtection(claimFor("a.example.com", deciding), claims)).toEqual(expected);
});

it.each([
	["a.example.com", { ...everyone, ...staff }],
	["a.internal", staff],
])("another instance's allow list does not open a private name: %s", (host, expected) => {
	expect(mergeProtection(claimFor(host), [claimFor(host, { ...everyone, ...staff })])).toEqual(expected);
});

const on = (Node: string, options: RouteOptions) => claimFor("a.example.com", options, { Node });

it.each<[Claim[], RegExp | undefined]>([
	[[], undefined],
	[[on("m1", staff), on("m2", { auth: ["staff"], compress: true })], undefined],
	[[on("m1", staff), { ...on("m2", {}), problem: "invalid" }], undefined],
	[[on("m1", staff), on("m2", staff), on("m3", limit(5))], /@m1 and shop-1@m3 .* ROUTE_AUTH, ROUTE_LIMIT;/],
	[[on("m1", {}), on("m2", { leftToOthers: { except: ["/a"], only: [] } })], /Traefik's rules/],
])("warns only if usable instances disagree about their protection, %#", (claims, expected) => {
	expect(describeDisagreement(routeFor("a.example.com", { claims }))).toEqual(
		expected && expect.stringMatching(expected),
	);
});
