import { expect, test } from "vitest";
import type { RouteOptions } from "../options/list.ts";
import type { RouteInstance } from "./instance.ts";
import type { Claim } from "./labels.ts";
import { describePin, findPrimary, firstPrimary, pinnedPrimary, primaryToRecord, toPrimary } from "./primary.ts";
import { claimFor, routeFor } from "./testing/claims.ts";
import type { Primary } from "./types.ts";

const address = "tcp://db.internal:5432";
const container = (name: string, options: RouteOptions = {}, instance: Partial<RouteInstance> = {}) =>
	claimFor(address, options, { ID: `m1:${name}:5432`, Meta: { disco_container: `m1:${name}` }, ...instance });
const [a, b] = [container("a"), container("b")];
const primaryA: Primary = { Node: "m1", Name: "a", IsContainer: true };
const primaryB: Primary = { ...primaryA, Name: "b" };
const external: Primary = { ...primaryA, IsContainer: false };

test.each<[string, Claim, boolean]>([
	["the same container with another ID and service", container("a", {}, { ID: "x", Name: "renamed" }), true],
	["the same container under another owner", container("a", {}, { Meta: { disco_container: "host:2375:a" } }), true],
	["a container of the same name on another machine", container("a", {}, { Node: "m2" }), false],
	["an instance of the same name outside Docker", claimFor(address, {}, { ID: "a" }), false],
])("a primary is recognized by its machine and container: %s", (_, claim, isPrimary) => {
	expect(findPrimary([b, claim], primaryA)).toBe(isPrimary ? claim : undefined);
});

test("an instance outside Docker is known by its ID", () => {
	expect(toPrimary({ Node: "m1", ID: "a", Meta: {} })).toEqual(external);
});

test.each<[string, Claim[], Primary | undefined, boolean]>([
	["is running", [b, a], primaryA, true],
	["is unhealthy", [b, container("a", {}, { Status: "critical" })], primaryA, true],
	["is a stopped container", [b], primaryA, true],
	["has a standby with weight 0", [container("b", { weight: 0 }), container("a", { weight: 1 })], primaryA, true],
	["runs outside Docker", [b, claimFor(address, {}, { ID: "a" })], external, true],
	["ran outside Docker and was removed", [b], external, false],
	["has weight 0", [b, container("a", { weight: 0 })], primaryA, false],
	["has a standby with ROUTE_FAILOVER", [a, container("b", { failover: true })], primaryA, false],
	["is missing from the record", [a], undefined, false],
])("a primary stays pinned until it gives up its role: it %s", (_, claims, Primary, stays) => {
	const owner = { Service: "db", Address: address, ...(Primary && { Primary }) };

	expect(pinnedPrimary(claims, owner)).toEqual(stays ? Primary : undefined);
	expect(pinnedPrimary(claims, undefined)).toBeUndefined();
});

test.each<[string, Claim[], Primary | undefined]>([
	["the oldest instance", [container("a", {}, { CreateIndex: 2 }), b], primaryB],
	["the oldest instance, even if unhealthy", [container("a", {}, { CreateIndex: 0, Status: "critical" }), b], primaryA],
	["the lowest ID among equally old instances", [b, a, container("c")], primaryA],
	["never an instance with weight 0", [container("a", { weight: 0 }), b], primaryB],
	["none if all have weight 0", [container("a", { weight: 0 })], undefined],
])("all machines choose the same first primary: %s", (_, claims, expected) => {
	expect([firstPrimary(claims), firstPrimary(claims.toReversed())]).toEqual([expected, expected]);
});

test("of instances with the same age and ID, the one that is listed first is the primary", () => {
	expect(firstPrimary([a, container("a", {}, { Node: "m2" })])).toEqual(primaryA);
});

const critical = container("a", {}, { Status: "critical" });

test.each<[string, Claim[], Primary | undefined, Primary | undefined, Primary | undefined]>([
	["a healthy primary", [a], primaryA, undefined, primaryA],
	["one with a warning", [container("a", {}, { Status: "warning" })], primaryA, undefined, primaryA],
	["one that is reachable", [container("a", {}, { Link: { way: "published" } })], primaryA, undefined, primaryA],
	["not one that has never been healthy", [critical, b], primaryA, undefined, undefined],
	["not one that is unreachable", [container("a", {}, { Link: { way: "down" } })], primaryA, undefined, undefined],
	["a pinned one, even if it is unhealthy", [critical, b], primaryA, primaryA, primaryA],
	["a pinned one rather than another", [b], primaryB, primaryA, primaryA],
	["none with ROUTE_FAILOVER", [container("a", { failover: true })], primaryA, primaryA, undefined],
	["none if the instances share the requests", [a], undefined, primaryA, undefined],
])("records %s", (_, claims, primary, pinned, expected) => {
	expect(primaryToRecord(routeFor(address, { claims, primary }), pinned, pinned)).toEqual(expected);
});

test("a removed primary stays in the record until its successor works", () => {
	const route = (claim: Claim) => routeFor(address, { claims: [claim], primary: primaryA });
	expect([a, critical].map((claim) => primaryToRecord(route(claim), primaryA, primaryB))).toEqual([primaryA, primaryB]);
});

test("the description of a pin names the instance and the way to move it", () => {
	expect(describePin(primaryA)).toMatch(/a@m1.*disco routes move/);
});
