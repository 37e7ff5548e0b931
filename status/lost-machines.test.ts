import { expect, it } from "vitest";
import type { MergedRoute, Tool } from "../protocol/api/index.ts";
import type { Facts } from "./facts.ts";
import { describeSitesDown, routesAfterLoss } from "./lost-machines.ts";
import { buildStatus } from "./status.ts";
import { healthy, member, server, serverMember } from "./testing/facts.ts";

const failed = 4;

/** Returns a route whose instances cannot be reached, except on n1. */
function route(Service: string, ...nodes: string[]): MergedRoute {
	const Instances = nodes.map((Node) => ({
		...{ ID: Service, Node },
		Problem: Node === "n1" ? "" : `the mTLS link to ${Node} does not work`,
	}));
	const Problems = Instances.flatMap(({ Node, Problem }) => (Problem ? `${Service}@${Node}: ${Problem}` : []));
	const Ready = nodes.length - Problems.length;

	const State = Ready === 0 ? "down" : "degraded";
	return { Address: `${Service}.test`, Service, State, Ready, Total: nodes.length, Problems, Instances } as never;
}

function balancerWithoutLinksTo(...peers: string[]): Partial<Facts> {
	const Problems = peers.map((Peer) => ({ Code: "link-down", Text: `no link to ${Peer}`, Advice: "ufw allow", Peer }));
	const balancer = { Name: "b", Host: "n1", StartedAt: "2025-01-01", Routes: [], Problems } as unknown as Tool;
	return { tools: [balancer], balancers: [balancer] };
}

function judge(change: Partial<Facts>) {
	const { Headline, Problems } = buildStatus({ ...healthy, ...change }, Date.UTC(2026, 0, 1));
	return [Headline, ...Problems.map(({ Text }) => Text)];
}

it("names a lost machine and its sites first, and blames only the link to a machine that is alive", () => {
	const facts = {
		members: [serverMember("n1"), member("n2", { status: failed }), member("n3")],
		routes: [route("shop", "n2"), route("wiki", "n3"), route("blog", "n1", "n2")],
		...balancerWithoutLinksTo("n2", "n3"),
	};

	expect(judge(facts)).toEqual([
		"Machine n2 is lost, and shop.test is down",
		"agent n2 does not respond to the other agents; shop.test is down",
		"route shop.test of service shop is down: machine n2 is lost",
		"route wiki.test of service wiki is down: wiki@n3: the mTLS link to n3 does not work",
		"the balancer on n1: no link to n3",
		"route blog.test of service blog has a problem: machine n2 is lost",
	]);
	expect(routesAfterLoss({ ...healthy, ...facts })[2]?.Instances).toMatchObject([
		{ Problem: "" },
		{ Problem: "machine n2 is lost" },
	]);
});

it("blames a lost machine in maintenance only if no other instance of the route fails", () => {
	const facts = {
		...healthy,
		members: [serverMember("n1"), member("n2", { status: failed }), member("n3")],
		unhealthy: [{ Node: "n2", CheckID: "_node_maintenance", ServiceName: "", Status: "critical" }] as never,
		routes: [route("shop", "n2", "n3"), route("wiki", "n2")],
	};

	expect(routesAfterLoss(facts).map(({ Problems }) => Problems[0])).toEqual([
		"shop@n3: the mTLS link to n3 does not work",
		"machine n2 is lost",
	]);
	expect(describeSitesDown(["n2"], facts)).toBe("wiki.test is down");
});

it("names the machines and sites when the quorum is lost, in the only problem that is then notified", () => {
	const [headline, first, ...others] = judge({
		leader: "",
		members: [serverMember("n1"), serverMember("n2", failed), serverMember("n3", failed)],
		servers: [server("n1"), server("n2", { isAlive: false }), server("n3", { isAlive: false })],
		routes: ["a", "b", "c", "d"].map((name) => route(name, "n2", "n3")),
		...balancerWithoutLinksTo("n2", "n3"),
	});

	expect(headline).toBe("Machines n2 and n3 are lost, there is no leader, and a.test, b.test and 2 others are down");
	expect(first).toMatch(/lost \(n2, n3\).*; a.test, b.test and 2 others are down$/);
	expect(others.join()).not.toContain("link");
});

it("finds the sites of a removed server, whose instances have left the catalog", () => {
	const lostServers = [{ ID: "2", Name: "n2", Address: "", Removed: "2026-01-01", Services: ["Shop"], Instances: 1 }];

	expect(judge({ lostServers, routes: [route("shop"), route("wiki")] })).toEqual(
		expect.arrayContaining([
			"Machine n2 is lost, and shop.test is down",
			"route shop.test of service shop is down: machine n2 is lost",
		]),
	);
});

it("does not blame a lost machine for a site that has never run on it", () => {
	const members = [serverMember("n1"), member("n2", { status: failed })];
	expect(judge({ members, routes: [route("wiki", "n3")] })[0]).toBe("Machine n2 is lost, and a route is down");
});
