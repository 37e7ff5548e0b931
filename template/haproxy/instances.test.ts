import { describe, expect, it } from "vitest";
import type { ServiceInstanceRecord } from "../dependencies/index.ts";
import { describeLeftOut, selectInstances } from "./instances.ts";

const record = (ID: string, more: Partial<ServiceInstanceRecord> = {}) =>
	({
		...{ Node: "n1", ID, Address: "10.0.0.1", Port: 80, Status: "passing", Weights: { Passing: 1, Warning: 1 } },
		...more,
	}) as ServiceInstanceRecord;

describe("the instances of a backend", () => {
	it.each([
		["a port above 65535", { Port: 99_999 }, /its port 99999 is not between 1 and 65535$/],
		["no port", { Port: 0 }, /its port 0 /],
		["a negative port", { Port: -1 }, /its port -1 /],
		["an address with a blank", { Address: "10.0.0.1 " }, /its address "10.0.0.1 " is not an IP address/],
		["an address with a line break", { Address: "10.0.0.1\n\tserver x" }, /its address "10.0.0.1\\n\\tserver x"/],
		["an address with its port", { Address: "10.0.0.1:80" }, /not an IP address/],
		["a host name", { Address: "web.example.com" }, /not an IP address/],
		["nothing as address", { Address: "" }, /not an IP address/],
	])("leaves out an instance with %s, and names it", (_what, bad, reason) => {
		const { instances, leftOut } = selectInstances([record("good"), record("bad\nserver", bad), record("also-good")]);
		expect(instances.map(({ label }) => label)).toEqual(["good", "also-good"]);
		expect(leftOut.map(describeLeftOut)).toEqual([expect.stringMatching(reason)]);
		expect(leftOut.map(describeLeftOut)[0]).toMatch(/^service "bad\\nserver" on node "n1" is left out: /);
	});

	it("have valid and unique names", () => {
		const ids = [
			"web-1",
			"a b",
			"a_b",
			"a/b",
			"服务一",
			"服务二",
			"Web-1",
			"x; show info",
			"x\nserver y",
			"",
			"é".repeat(200),
		];
		const labels = selectInstances(ids.map((id) => record(id))).instances.map(({ label }) => label);

		expect(new Set(labels).size).toBe(ids.length);
		for (const label of labels) expect(label).toMatch(/^[A-Za-z0-9_.:-]{1,120}$/);
		expect(labels[0]).toBe("web-1");

		// Each instance gets the same label on its own and in a different order.
		for (const [at, id] of [...ids.entries()].reverse())
			expect(selectInstances([record(id)]).instances[0]?.label).toBe(labels[at]);
	});

	it("have weights of which agents can report a percentage", () => {
		const weights = (...all: readonly number[]) =>
			selectInstances(
				all.map((Passing, at) => record(`s${at}`, { Weights: { Passing, Warning: 1 } })),
				true,
			).instances.map(({ weight }) => weight);
		expect([weights(1, 1), weights(1, 3), weights(1, 128), weights(0, 1)]).toEqual([
			[10, 10],
			[10, 30],
			[2, 256],
			[0, 10],
		]);
	});

	it("write IPv6 addresses as HAProxy does", () => {
		const texts = ["2001:DB8:0:0:0:0:0:1", "::ffff:10.0.0.1", "::1"];
		const { instances } = selectInstances(texts.map((Address, at) => record(`s${at}`, { Address })));
		expect(instances.map(({ address }) => address)).toEqual(["2001:db8::1", "10.0.0.1", "::1"]);
	});
});
