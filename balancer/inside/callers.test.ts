import { expect, test } from "vitest";
import type { Caller } from "../../protocol/catalog/container-instances.ts";
import { claimFor, routeFor } from "../routes/testing/claims.ts";
import type { Route } from "../routes/types.ts";
import { computeAccess } from "./callers.ts";

function callerNamed(name: string): Caller {
	const [project = "", service = ""] = name.split("/");
	return { name, project, services: [service], addresses: [] };
}
const callers = ["shop/web", "shop/job", "blog/web", "blog/job", "web/app", "project/web", "/web", "/job"].map(
	callerNamed,
);

/** Returns a route of the project `scope`, which is also its key and its service. */
function scoped(scope: string, address: string, names: readonly string[] | undefined, fields: Partial<Route> = {}) {
	const route = routeFor(address, { key: scope, service: scope, options: names ? { callers: names } : {}, ...fields });
	return { ...route, address: { ...route.address, scope } };
}

function admittedBy(route: Route): string {
	const { routesByCaller, conflicts } = computeAccess([route], callers);
	expect([routesByCaller.size, conflicts.size]).toEqual([callers.length, 0]);
	return callers.flatMap((caller) => routesByCaller.get(caller)?.map(() => caller.name)).join(" ");
}

test.each([
	[["project"], "shop/web shop/job"],
	[["project/web"], "shop/web"],
	[["blog"], "blog/web blog/job"],
	[["blog/web"], "blog/web"],
	[["web"], "shop/web web/app /web"],
	[["project", "job", "blog/job"], "shop/web shop/job blog/job /job"],
	[["sho", "we", "blog/we"], ""],
	[[], ""],
	[undefined, ""],
])("a route of the project shop with the callers %j admits %j", (names, expected) => {
	expect(admittedBy(scoped("shop", "api.internal", names))).toBe(expected);
});

test("a route outside Compose does not admit all other containers outside Compose", () => {
	expect(admittedBy(scoped("-", "api.internal", ["project", "job"]))).toBe("/job");
});

test("the labels of an instance count only if the route has no callers", () => {
	const claims = [claimFor("api.internal", { callers: ["blog/web"] })];

	expect(admittedBy(scoped("shop", "api.internal", undefined, { claims }))).toBe("blog/web");
	expect(admittedBy(scoped("shop", "api.internal", ["blog/job"], { claims }))).toBe("blog/job");
});

const db = "tcp://db.internal:5432";
const holding = { vacantSinceMs: 0, isAvailable: true };
const gone = { vacantSinceMs: 0, isAvailable: false };

test.each<[string, string, string, Partial<Route>, Partial<Route>, string]>([
	["the same address", db, db, {}, {}, ""],
	["the same TCP port", db, "tcp://other.internal:5432", {}, {}, ""],
	["different TCP ports", db, "tcp://db.internal:5433", {}, {}, "a b"],
	["the same HTTP address", "api.internal", "api.internal", {}, {}, ""],
	["different hosts", "api.internal", "other.internal", {}, {}, "a b"],
	["different paths", "api.internal", "api.internal/v2", {}, {}, "a b"],
	["one that waits for a replacement", db, db, holding, {}, ""],
	["one with unhealthy instances", db, db, { isAvailable: false }, {}, ""],
	["one that has stopped waiting", db, db, gone, {}, "b"],
	["both without instances", db, db, gone, gone, "a"],
])("a caller gets neither of two routes that cannot be told apart: %s", (_, first, second, a, b, expected) => {
	const routes = [scoped("a", first, ["shop/web", "shop/job"], a), scoped("b", second, ["shop/web"], b)];
	const { routesByCaller, conflicts } = computeAccess(routes, callers);
	const [ofWeb, ofJob] = [...routesByCaller.values()].map((granted) => granted.map(({ key }) => key).join(" "));

	expect([ofWeb, ofJob]).toEqual([expected, "a"]);
	const reason = expect.stringMatching(/shop\/web .*internal.* of a and .* of b/);
	expect(Object.fromEntries(conflicts)).toEqual(expected === "" ? { a: reason, b: reason } : {});
});
