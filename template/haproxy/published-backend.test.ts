import { describe, expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import type { HaproxyBackendConfig } from "../config/index.ts";
import { PublishedBackend } from "./published-backend.ts";
import type { ServiceFeed } from "./service-feed.ts";

const a = { Node: "n1", ID: "a", Address: "10.0.0.1", Port: 80, Status: "passing", Weights: { Passing: 1 } };
const b = { ...a, ID: "b", Address: "10.0.0.2" };

describe.each(["dynamic", "slots"] as const)("a rollback of a backend in the form %s", (form) => {
	it.each([
		["another one is added", true, [a, b]],
		["it has moved", true, [{ ...a, Port: 81 }]],
		["it has left", false, []],
		["it is replaced", false, [b]],
		["it is critical", false, [{ ...a, Status: "critical" }]],
		["it is in maintenance", false, [{ ...a, Status: "maintenance" }]],
	])("if %s, may restore an instance: %s", (_, expected, records) => {
		const feed = { listeners: new Set<() => void>(), allowed: { records: [a], leftOut: [] }, warnOnce() {} };
		const backend = new PublishedBackend(
			{ name: "api", service: "api", options: "", form, reserved: new Set() },
			{
				config: { mode: "auto", slots: 2 } as HaproxyBackendConfig,
				feed: feed as unknown as ServiceFeed,
				allowsHostNames: false,
				clock: new FakeClock(),
				nextGeneration: () => 1,
				async onChange() {},
			},
		);
		backend.adopt([]);
		const old = backend.goal?.servers ?? [];

		feed.allowed.records = records;
		for (const listener of feed.listeners) listener();
		expect(old.every((server) => backend.mayRestore(server))).toBe(expected);
	});
});
