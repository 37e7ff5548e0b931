import { expect, test } from "vitest";
import { parseRouteAddress, type RouteAddress } from "../../protocol/routes/index.ts";
import type { RouteOptions } from "../options/list.ts";
import type { RouteInstance } from "./instance.ts";
import type { Claim } from "./labels.ts";
import {
	blockingReservation,
	captureDeparture,
	chooseOwner,
	claimsOfOwner,
	describeAddressConflict,
	holdsUntilMs,
	hostOfPlace,
	newcomerTakesOverAtMs,
	ownedAddress,
	placeName,
} from "./ownership.ts";
import { claimFor, routeFor } from "./testing/claims.ts";
import type { Route } from "./types.ts";

const of = (Name: string, instance: Partial<RouteInstance> = {}, options: RouteOptions = {}) =>
	claimFor("a.org", options, { Name, ID: `${Name}-1`, CreateIndex: 5, ...instance });
const inGroup = (Group: string) => ({ Gate: { Group, Role: "serves" } }) as Partial<RouteInstance>;
const withRouter = (name: string) => ({ Meta: { translated_routers_1: `${name}|1|https|exact||a.org;` } });

test.each<[string, Partial<RouteAddress>, string]>([
	["a.org", {}, "a.org"],
	["http://a.org", {}, "a.org"],
	["tls://a.org", {}, "a.org"],
	["a.org/api/v1", {}, "a.org/api/v1"],
	["a.org/api", { wholePath: "/api/" }, "a.org/api"],
	["a.org", { wholePath: "/" }, "a.org/"],
	["tcp://:5432", {}, ":5432"],
	["tcp://db.internal:5432", { scope: "shop" }, "db.internal@shop:5432"],
])("all schemes share a place, but paths, ports and projects do not: %s %j", (text, fields, place) => {
	const address = { ...parseRouteAddress(text), ...fields };

	expect([placeName(address), hostOfPlace(place)]).toEqual([place, address.host]);
});

test("an owner's record keeps the project of its address", () => {
	const owner = { Service: "db", Address: "tcp://db.internal:5432" };

	expect(ownedAddress(owner)).toStrictEqual(parseRouteAddress(owner.Address));
	expect(placeName(ownedAddress({ ...owner, Project: "shop" }))).toBe("db.internal@shop:5432");
});

test.each([
	["shop", "a.org", undefined],
	["blog", "a.org", "a.org"],
	["shop", "x.a.org", "*.a.org"],
	["shop", "*.a.org", "*.a.org"],
	["blog", "x.a.org", undefined],
	["shop", "shop.a.org", undefined],
	["blog", "shop.a.org", "shop.a.org"],
	["shop", "closed.org", "closed.org"],
	["shop", "b.org", undefined],
])("the reservation that bars %s from %s is %s", (service, host, expected) => {
	const reserved = { "a.org": ["www", "shop"], "*.a.org": ["blog"], "shop.a.org": ["shop"], "closed.org": [] };

	expect(blockingReservation(service, host, new Map(Object.entries(reserved)))).toBe(expected);
});

test.each<[Partial<Route>, number, number]>([
	[{ vacantSinceMs: 1_000 }, 13_000, 16_000],
	[{ vacantSinceMs: 1_000, options: { hold: 100 } }, 81_000, 101_000],
	[{ vacantSinceMs: 1_000, options: { hold: 0 } }, 1_000, 1_000],
	[{}, 17_000, 20_000],
])("a newcomer waits for four fifths of the hold time: %j", (fields, takeoverMs, endMs) => {
	const route = routeFor("a.org", fields);

	expect([newcomerTakesOverAtMs(route, 5_000), holdsUntilMs(route, 5_000)]).toEqual([takeoverMs, endMs]);
});

const [shop, older, newer] = [of("shop"), of("older", { CreateIndex: 1 }), of("newer", { CreateIndex: 9 })];

test.each<[string, Claim[], string | undefined, string | undefined, string | undefined]>([
	["the recorded owner keeps it", [older, shop], "shop", undefined, "shop"],
	["the record wins over this balancer's last choice", [older, shop], "shop", "older", "shop"],
	["a choice that is not recorded yet stays", [older, shop], undefined, "shop", "shop"],
	["the service that registered first gets a free one", [shop, older, newer], undefined, undefined, "older"],
	["it is free if its last service has no record", [newer, older], undefined, "shop", "older"],
	["a balancer that has just started waits for the owner", [older], "shop", undefined, undefined],
	["a rival does not get it when the owner has just left", [older], "shop", "shop", undefined],
])("the owner of a place: %s", (_, claims, recorded, previous, expected) => {
	const route = previous === undefined ? undefined : routeFor("a.org", { service: previous });

	expect(chooseOwner(claims, recorded, route, 100_000)).toBe(expected);
});

const departed = [of("shop", { ...inGroup("shop"), ...withRouter("shop") }), of("shop", { ID: "shop-2" })];
const departure = captureDeparture(routeFor("a.org", { claims: departed }), [older, older]);

test("a departure records who served the route and who was waiting for it", () => {
	expect(departure).toEqual({
		instances: ["shop-1@m1", "shop-2@m1"],
		routers: [expect.stringContaining("shop")],
		groups: ["shop"],
		rivals: ["older"],
	});
});

test.each<[string, Claim[], number, string | undefined]>([
	["the same instance under a new name", [older, of("store", { ID: "shop-1" })], 0, "store"],
	["the same Traefik router", [older, of("store", withRouter("shop"))], 0, "store"],
	["the same deployment group", [older, of("store", inGroup("shop"))], 0, "store"],
	["the same ID on another node", [of("store", { ID: "shop-1", Node: "m2" })], 0, undefined],
	["another Traefik router", [of("store", withRouter("store"))], 0, undefined],
	["another deployment group", [of("store", inGroup("store"))], 0, undefined],
	["a newcomer, too early", [newer], 11_999, undefined],
	["a newcomer", [older, newer], 12_000, "newer"],
	["a renamed service and a newcomer", [of("first"), of("store", { ID: "shop-1" })], 12_000, "store"],
	["a rival, too early", [older], 14_999, undefined],
	["a rival", [newer, older], 15_000, "older"],
])("only a successor takes over while a route holds requests: %s", (_, claims, afterMs, expected) => {
	const route = routeFor("a.org", { vacantSinceMs: 1_000, departure });

	expect(chooseOwner(claims, "shop", route, 1_000 + afterMs)).toBe(expected);
});

test.each<[string, Claim, string | undefined]>([
	["as the same instance", of("store", { ID: "shop-1" }), "store"],
	["in the same deployment group", of("store", inGroup("shop")), "store"],
	["with the same Traefik router", of("store", withRouter("shop")), undefined],
])("a recorded rival follows only if the user has replaced the owner with it: %s", (_, claim, expected) => {
	const route = routeFor("a.org", { vacantSinceMs: 1_000, departure });

	for (const nowMs of [1_000, 100_000]) expect(chooseOwner([claim], "shop", route, nowMs, ["store"])).toBe(expected);
});

const login = { auth: ["staff"] };
const owners = [of("shop", { ...inGroup("shop"), ...withRouter("shop") }, login), of("shop", { ID: "shop-2" })];

test.each<[string, Claim, boolean]>([
	["with the same options", of("other"), false],
	["of the same deployment group", of("other", inGroup("shop")), true],
	["of another deployment group", of("other", inGroup("other")), false],
	["with the same router and options", of("other", withRouter("shop"), login), true],
	["with the same router and another weight", of("other", withRouter("shop"), { ...login, weight: 5 }), true],
	["with the same router, but no login", of("other", withRouter("shop")), false],
	["with another router", of("other", withRouter("other"), login), false],
])("another service %s shares the owner's requests", (_, other, shares) => {
	expect(claimsOfOwner([other, ...owners], "shop")).toEqual(shares ? [...owners, other] : owners);
	expect(claimsOfOwner([other, ...owners], undefined)).toEqual([]);
});

const scoped = { ...parseRouteAddress("db.internal"), scope: "shop" };

test.each([
	[parseRouteAddress("a.org/api"), '"disco routes remove a.org/api"'],
	[scoped, '"disco routes remove -project=shop db.internal"'],
])("a conflict says how to hand the address over, %#", (address, expected) => {
	expect(describeAddressConflict("shop", address, undefined)).toContain(expected);
});

test("a conflict with a pinned primary names it, and does not suggest a removal", () => {
	const text = describeAddressConflict("shop", scoped, { Node: "m1", Name: "db-1", IsContainer: true });

	expect(text).toContain("db-1@m1");
	expect(text).not.toContain("routes remove");
});
