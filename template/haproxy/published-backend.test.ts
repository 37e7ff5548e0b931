import { describe, expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import type { HaproxyBackendConfig } from "../config/index.ts";
import { PublishedBackend } from "./published-backend.ts";
import type { Server } from "./server.ts";
import type { ServiceFeed } from "./service-feed.ts";

const a = { Node: "n1", ID: "a", Address: "10.0.0.1", Port: 80, Status: "passing", Weights: { Passing: 1 } };
const b = { ...a, ID: "b", Address: "10.0.0.2" };

describe.each(["dynamic", "slots"] as const)("a rollback of a backend in the form %s", (form) => {
	it.each([
		["another one is added", true, [a, b]],
		["it has moved", true, [{ ...a, Port: 81 }]],
		["its ID has passed to another node", false, [{ ...a, Node: "n2", Address: "10.0.0.3" }]],
		["it has left", false, []],
		["it is replaced", false, [b]],
		["it is critical", false, [{ ...a, Status: "critical" }]],
		["it is in maintenance", false, [{ ...a, Status: "maintenance" }]],
	])("if %s, may restore an instance: %s", (_, expected, records) => {
		expect(mayRestore([a], records)).toBe(expected);
	});

	it("may restore an instance that was added later, and has moved", () => {
		expect(mayRestore([a, b], [a, { ...b, Port: 81 }])).toBe(true);
	});

	it.each([
		["another port", true, { Port: 81 }],
		["another machine", false, { Node: "n2", Address: "10.0.0.3" }],
	])("if an ID from the file of an earlier run has %s, may restore it: %s", (_, expected, change) => {
		const old = createBackend([a], []).backend.goal?.servers ?? [];
		const { backend } = createBackend([{ ...a, ...change }], old);
		expect(old.every((server) => backend.mayRestore(server))).toBe(expected);
	});

	/** Returns whether the servers for the instances `before` may be restored. The backend has started with `a`. */
	function mayRestore(before: (typeof a)[], after: (typeof a)[]): boolean {
		const { backend, feed } = createBackend([a], []);
		const change = (records: (typeof a)[]) => {
			feed.allowed.records = records;
			for (const listener of feed.listeners) listener();
			return backend.goal?.servers ?? [];
		};
		const old = change(before);
		change(after);
		return old.every((server) => backend.mayRestore(server));
	}

	function createBackend(records: (typeof a)[], existing: readonly Server[]) {
		const feed = { listeners: new Set<() => void>(), allowed: { records, leftOut: [] }, warnOnce() {} };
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
		backend.adopt(existing);
		return { backend, feed };
	}
});
