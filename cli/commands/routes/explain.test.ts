import { expect, test } from "vitest";
import type { RouteReport, Tool } from "../../../protocol/api/index.ts";
import { findBalancers, mergeRoutes } from "../../../protocol/routes/index.ts";
import { matchRoutes } from "./explain.ts";

const Traffic = { Requests: 2, Errors: 0, RequestsPerSecond: 0.1, ErrorsPerSecond: 0 };
const route = (Address: string, more: Partial<RouteReport> = {}): RouteReport => ({
	Address,
	Service: "web",
	State: "ok",
	Ready: 1,
	Total: 1,
	Problems: [],
	Options: [],
	Traffic,
	Instances: [],
	...more,
});
const balancer = (Host: string, Routes: readonly RouteReport[], StartedAt = "1") =>
	({ Host, Node: Host, StartedAt, Routes }) as Tool;

const routes = mergeRoutes([
	balancer(
		"one",
		["a.test", "a.test/api", "*.test/api/v2", "http://b.test", "tcp://:5432", ""].map((address) => route(address)),
	),
]);

test.each([
	["https://a.test:8443/apix?x=/api", "a.test"],
	["a.test//%41PI;x/v2", "a.test/api"],
	["c.test/api/v2", "*.test/api/v2"],
	["b.test", "http://b.test"],
	["https://b.test", undefined],
	["tcp://:5432", "tcp://:5432"],
])("%s is answered by %s", (url, address) => {
	expect(matchRoutes(url, routes).Route?.Address).toBe(address);
});

test("says why other routes lose", () => {
	const { Redirected, Others } = matchRoutes("http://a.test/api/v2", routes);
	expect([Redirected, ...Others.map(({ Address, Reason }) => `${Address}: ${Reason}`)]).toEqual([
		true,
		"*.test/api/v2: an exact host beats a wildcard",
		"a.test: a longer path wins",
	]);
});

test("sums the balancers, names those that disagree, and ignores a balancer's previous process", () => {
	const failing = route("a.test", { State: "down", Problems: ["no answer"] });
	const tools = [
		balancer("one", [route("a.test"), route("b.test")], "2"),
		balancer("two", [failing]),
		balancer("one", [route("gone.test")]),
	];
	expect(mergeRoutes(findBalancers(tools))).toMatchObject([
		{
			Address: "a.test",
			State: "degraded",
			Problems: ["no answer (only at two)"],
			Traffic: { Requests: 4, RequestsPerSecond: 0.2 },
		},
		{ Address: "b.test", State: "degraded", Problems: ["the balancers disagree: two does not report this route"] },
	]);
});
