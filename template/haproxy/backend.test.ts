import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Backend, type BackendSpec } from "./backend.ts";
import type { Instance } from "./instances.ts";
import type { Server } from "./server.ts";
import { serverId, stableIdOption } from "./server-options.ts";

const instance = (number: number, more: Partial<Instance> = {}): Instance => ({
	key: `n${number}/s`,
	label: "s",
	longLabel: `s_n${number}`,
	address: `10.0.0.${number}`,
	port: 80,
	weight: 1,
	draining: false,
	...more,
});
const existing = (name: string, address: string, state: Server["state"] = "ready"): Server => ({
	...{ name, address, port: 80, weight: 1, state },
});

function create(spec: Partial<BackendSpec> = {}, mode: "auto" | "slots" = "auto") {
	const defaults: BackendSpec = { name: "api", service: "api", options: "", form: "dynamic", reserved: new Set() };
	const backend = new Backend({ ...defaults, ...spec }, { mode, slots: 3 });
	const show = (...numbers: number[]) =>
		backend
			.update(numbers.map((number) => instance(number)))
			.map(({ name, address, state }) => `${name} ${state === "maint" ? "free" : address}`);
	return { backend, show };
}

describe("the servers of a backend", () => {
	it("have the names of the service IDs, which are extended if two nodes have the same ones", () => {
		const { show } = create();
		expect(show(1, 2)).toEqual(["s 10.0.0.1", "s_n2 10.0.0.2"]);
		show(2);
		expect(show(2, 1)).toEqual(["s 10.0.0.1", "s_n2 10.0.0.2"]);
	});

	it("keep the places that HAProxy has, after a restart too", () => {
		const { backend, show } = create();
		backend.adopt([existing("old", "10.0.0.1"), existing("s", "10.0.0.9"), existing("gone", "10.0.0.8")]);
		expect(show(1, 2)).toEqual(["old 10.0.0.1", "s 10.0.0.2"]);
	});

	it("can be slots, whose number doubles when there are too few", () => {
		const { backend, show } = create({ form: "slots" }, "slots");
		expect(show(1, 2)).toEqual(["api1 10.0.0.1", "api2 10.0.0.2", "api3 free"]);
		show(2);
		expect(show(2, 3)).toEqual(["api1 free", "api2 10.0.0.2", "api3 10.0.0.3"]);
		expect(show(1, 2, 3, 4).slice(2)).toEqual(["api3 10.0.0.3", "api4 10.0.0.4", "api5 free", "api6 free"]);
		expect([backend.slots, backend.unplaced]).toEqual([6, 0]);
	});

	it("keep their names if they must be slots, also after a restart", () => {
		const first = create({ form: "slots" });
		expect(first.show(1, 2)).toEqual(["api1 free", "s 10.0.0.1", "s_n2 10.0.0.2"]);

		const second = create({ form: "slots" });
		second.backend.adopt(first.backend.update([instance(1), instance(2)]));
		expect(second.show(2)).toEqual(["api1 free", "s free", "s_n2 10.0.0.2"]);
	});

	it("are those of a file that others write, and more if servers can be added", () => {
		const { backend, show } = create({ form: "foreign" });
		backend.adopt([existing("web1", "127.0.0.1", "maint"), existing("web2", "127.0.0.1", "maint")]);
		expect([show(1, 2, 3), backend.unplaced]).toEqual([["web1 10.0.0.1", "web2 10.0.0.2"], 1]);
		backend.mayAdd = true;
		expect(show(1, 2, 3)).toEqual(["s 10.0.0.3", "web1 10.0.0.1", "web2 10.0.0.2"]);
		expect(show(1)).toEqual(["web1 10.0.0.1", "web2 free"]);
	});

	it("never have the names of other servers in the backend", () => {
		const { backend, show } = create({ reserved: new Set(["s", "s_n2"]) });
		backend.adopt([existing("s", "10.0.0.1"), existing("x", "10.0.0.3")]);
		expect(show(1, 2)).toEqual(["s_n1 10.0.0.1", "s_n2_2 10.0.0.2"]);
	});

	it("never share an id", () => {
		const many = Array.from({ length: 4_000 }, (_, number) => instance(number, { label: `s${number ** 3}` }));
		expect(new Set(many.map(({ label }) => serverId(label))).size).toBeLessThan(many.length);
		const servers = create({ options: stableIdOption }).backend.update(many);
		expect(new Set(servers.map(({ name }) => serverId(name))).size).toBe(many.length);
	});

	it("drain", () => {
		const servers = create().backend.update([instance(1, { draining: true, weight: 4 })]);
		expect(servers).toEqual([{ name: "s", address: "10.0.0.1", port: 80, weight: 4, state: "drain" }]);
	});

	it("never change while their instance exists, and never serve two instances", () => {
		const sets = fc.array(fc.uniqueArray(fc.integer({ min: 1, max: 9 }), { maxLength: 7 }), { maxLength: 8 });
		fc.assert(
			fc.property(sets, fc.constantFrom("dynamic" as const, "slots" as const), (steps, form) => {
				const { backend } = create({ form });
				let before = new Map<string, string>();
				for (const step of steps) {
					const all = backend.update(step.map((number) => instance(number)));
					const now = new Map(all.filter(({ state }) => state === "ready").map(({ name, address }) => [address, name]));
					expect([...now.keys()].sort()).toEqual(step.map((number) => `10.0.0.${number}`).sort());
					expect(new Set(all.map(({ name }) => name)).size).toBe(all.length);
					for (const [address, name] of now) expect(before.get(address) ?? name).toBe(name);
					before = now;
				}
			}),
		);
	});
});
