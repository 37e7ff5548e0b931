import { expect, test } from "vitest";
import type { DomainsReport } from "../api/index.ts";
import { describeDomains } from "./domain-states.ts";
import { domainKey, formatDomainValue, parseDomain, parseDomainRecords } from "./domains.ts";

test("a domain becomes lowercase ASCII", () => {
	expect(["Shop.Example.", "bücher.example"].map(parseDomain)).toEqual(["shop.example", "xn--bcher-kva.example"]);
});

test.each([
	...["", "shop", "*.example.com", "a.example/path", "http://a.example", "a.example:443", "a b.example", "a.example\n"],
	...[
		"203.0.113.7",
		"a_b.example",
		"web.internal",
		"web.localhost",
		"web.haproxy.service.consul",
		"../other/a.example",
	],
])("%j is not a domain", (text) => {
	expect(() => parseDomain(text)).toThrow(expect.objectContaining({ code: "ROUTE_INVALID" }));
});

test("keys are sorted by age, and those that the API would not write are ignored", () => {
	const key = (name: string, createIndex: number, text = "") => ({ key: domainKey("web", name), text, createIndex });
	const invalid = ["", "API.example", "db.internal", "*.example", "other/a.example"].map((name) => key(name, 1));

	expect(parseDomainRecords([key("a.example", 9, formatDomainValue(5_000)), key("b.example", 2), ...invalid])).toEqual([
		{ host: "b.example", service: "web", createIndex: 2, addedAtMs: 0 },
		{ host: "a.example", service: "web", createIndex: 9, addedAtMs: 5_000 },
	]);
});

const balancer = (Domains?: DomainsReport, Ready = true) => ({ Host: "m1", Ready, ...(Domains && { Domains }) });
const current = { Index: 7, Groups: [] };
const reporting = (State: "pending" | "down", Service = "web") => ({
	Index: 7,
	Groups: [{ Service, State, Problem: "why", Names: ["a.example"] }],
});

test.each([
	["all balancers have read it", [balancer(current), balancer(current)], "ok"],
	["only another service's key has a problem", [balancer(reporting("down", "other"))], "ok"],
	["the balancers differ", [balancer(reporting("pending")), balancer(reporting("down")), balancer(current)], "down"],
	["a balancer is behind", [balancer(current), balancer({ Index: 6, Groups: [] })], "pending"],
	["a balancer has an older version", [balancer(current), balancer()], "pending"],
	["a balancer is starting", [balancer(current), balancer(undefined, false)], "unknown"],
	["a report is truncated", [balancer({ ...current, IsTruncated: true })], "unknown"],
	["no balancer reports", [], "unknown"],
])("a domain's state if %s", (_, balancers, state) => {
	const [domain] = describeDomains([{ host: "a.example", service: "web", createIndex: 7, addedAtMs: 0 }], balancers);
	expect(domain?.State).toBe(state);
});
