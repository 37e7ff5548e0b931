import { expect, it } from "vitest";
import type { RouteReport } from "../protocol/api/index.ts";
import type { Instance } from "./api/agents.ts";
import { countRemainder } from "./remaining.ts";

const instance = (ID: string, Status = "passing") =>
	({ Node: { Node: "n1" }, Service: { ID, Service: "shop" }, Checks: [{ Status }] }) as unknown as Instance;
const route = (second: object, fields = {}) =>
	({
		Service: "shop",
		State: "degraded",
		Instances: [{ Node: "n1", ID: "b", ...second }],
		...fields,
	}) as unknown as RouteReport;
const withoutFirst = (instances: Instance[], routes: RouteReport[]) =>
	countRemainder("shop", instances, routes, ({ Service }) => Service.ID === "a");

it.each([
	["has no route", [], 1],
	["is ready", [route({ State: "ready" })], 1],
	["has a refused claim", [route({ State: "invalid" }, { State: "refused" })], 1],
	["is ejected", [route({ State: "draining", Ejected: true })], 0],
	["has weight 0", [route({ State: "draining" })], 0],
	["is unreachable", [route({ State: "ready", Reachable: false })], 0],
	["fails its requests", [route({ State: "ready" }, { State: "down", Cause: "requests-failing" })], 0],
])("counts the other instance if it %s", (_, routes, left) => {
	expect(withoutFirst([instance("a"), instance("b")], routes)).toMatchObject({ left, all: 2, isLast: left === 0 });
});

it("does not call an instance the last one if it is down already", () => {
	expect(withoutFirst([instance("a", "critical")], [])).toMatchObject({ left: 0, isLast: false });
});

it("names a route that loses its last instance, although the service keeps one", () => {
	const own = route({ ID: "a", State: "ready" }, { Address: "shop.test", Options: ["sticky (from set a)"] });
	expect(withoutFirst([instance("a"), instance("b")], [own, route({ State: "ready" })])).toMatchObject({
		...{ left: 1, lostRoutes: ["shop.test"] },
		...{ isLast: true, isSticky: true },
	});
});
