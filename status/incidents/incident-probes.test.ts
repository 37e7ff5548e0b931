import { expect, it } from "vitest";
import type { ClusterStatus, InstanceProbe, TrafficReport } from "../../protocol/api/index.ts";
import { incidentKey } from "../../protocol/routes/incidents.ts";
import { noCounts } from "../../protocol/traffic/index.ts";
import { findRecovered } from "./incident-probes.ts";

const route = { Address: "shop.test", Service: "shop", Cause: "probes-failing", Problems: [], IsUnconfirmed: true };
const statusWith = (change: object) => ({ Routes: [{ ...route, ...change }] }) as unknown as ClusterStatus;

function report(states: readonly (InstanceProbe["State"] | undefined)[]): TrafficReport {
	const Instances = states.map((State, at) => ({
		...{ ID: `shop-${at}`, Node: "m1", InRotation: true, Ejected: false, Counts: noCounts },
		...(State && { Probe: { State, Text: "" } }),
	}));
	return { Balancers: [{ Node: "m1", Routes: [{ ...route, Instances }] }], Silent: [] };
}

it.each([
	[["works", "works"], true],
	[["works", "fails"], false],
	[["works", "pending"], false],
	[["works", undefined], false],
	[["responds"], false],
	[[], false],
] as const)("the probes %j end an unconfirmed incident: %s", async (states, ends) => {
	const keys = await findRecovered(statusWith({}), async () => report(states), 0);
	expect(keys).toEqual(ends ? [incidentKey(route)] : []);
});

it.each([
	{ IsUnconfirmed: undefined },
	{ Cause: "login-service" },
	{ Cause: "requests-failing" },
	{ Cause: "ejected", Problems: ["a: ejected: it failed 8 of 9 requests"] },
])("asks for no probe with %j", async (change) => {
	const refuse = () => Promise.reject(new Error("asked"));
	expect(await findRecovered(statusWith(change), refuse, 0)).toEqual([]);
});

it("probes end an ejection that probes have caused", async () => {
	const status = statusWith({ Cause: "ejected", Problems: ["a: ejected: it failed its probes: GET / returns 500"] });
	expect(await findRecovered(status, async () => report(["works"]), 0)).toEqual([incidentKey(route)]);
});
