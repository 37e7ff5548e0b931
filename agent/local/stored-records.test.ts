import { describe, expect, it } from "vitest";
import { parseStoredCheck, parseStoredService, parseStoredTtlState } from "./stored-records.ts";

const check = { checkId: "c", name: "c" };
const plan = { kind: "tcp", intervalMs: 1000, content: check };

describe("a record in the data directory", () => {
	it("gets the fields that an older version did not write", () => {
		expect(parseStoredService({ content: { id: "a", service: "web" } })).toEqual({
			content: {
				id: "a",
				service: "web",
				kind: "",
				tags: null,
				address: "",
				taggedAddresses: null,
				meta: null,
				port: 0,
				weights: { passing: 1, warning: 1 },
				enableTagOverride: false,
			},
			token: "",
			source: "api",
		});
		expect(parseStoredCheck({ plan, content: check })).toMatchObject({
			registered: { kind: "tcp", ttlMs: 0, content: { serviceId: "", definition: {} } },
			current: { status: "critical", serviceTags: null },
		});
	});

	it("keeps fields that this version does not know", () => {
		expect(parseStoredService({ content: { id: "a", service: "web", later: 1 }, token: "" })).toMatchObject({
			content: { later: 1 },
		});
	});

	it.each([
		["no name", { id: "a" }],
		["an empty name", { id: "a", service: "" }],
		["a port as text", { id: "a", service: "web", port: "80" }],
		["tags as a number", { id: "a", service: "web", tags: 7 }],
		["a tag as a number", { id: "a", service: "web", tags: [7] }],
		["metadata with numbers", { id: "a", service: "web", meta: { a: 1 } }],
		["weights without numbers", { id: "a", service: "web", weights: {} }],
		["an address without a port", { id: "a", service: "web", taggedAddresses: { lan: { address: "x" } } }],
		["a list", []],
		["null", null],
	])("is damaged: a service with %s", (_, content) => {
		expect(parseStoredService({ content, token: "" })).toBeUndefined();
	});

	it.each([
		["no plan", { content: check }],
		["an unknown kind", { content: check, plan: { ...plan, kind: "odd" } }],
		["no interval", { content: check, plan: { kind: "tcp", content: check } }],
		["an interval as text", { content: check, plan: { ...plan, intervalMs: "1s" } }],
		["arguments as text", { content: check, plan: { ...plan, kind: "script", args: "true" } }],
		["half of an HTTP request", { content: check, plan: { ...plan, kind: "http", http: { url: "http://a" } } }],
		["no id", { content: { name: "c" }, plan }],
	])("is damaged: a check with %s", (_, value) => {
		expect(parseStoredCheck(value)).toBeUndefined();
	});

	it.each([
		[undefined],
		[{ checkId: "c", status: "passing" }],
		[{ checkId: "c", status: "fine", expiresAtMs: 1 }],
		[{ checkId: "c", status: "passing", expiresAtMs: "soon" }],
	])("is damaged: the report %j", (value) => {
		expect(parseStoredTtlState(value)).toBeUndefined();
	});
});
