import { expect, it } from "vitest";
import type { RouteReport } from "../api/index.ts";
import { mergeRoutes } from "./merge.ts";

const Traffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
const route = { Address: "shop.test", Service: "shop", Ready: 1, Total: 1, Options: [], Instances: [], Traffic };

function merge(...clients: readonly (readonly string[])[]) {
	const balancers = clients.map((FailingClients, at) => {
		const report: RouteReport = { ...route, State: "ok", Problems: [] };
		return { Host: `m${at + 1}`, Routes: [FailingClients.length > 0 ? { ...report, FailingClients } : report] };
	});
	return mergeRoutes(balancers)[0];
}

it("three failing clients are a problem, on whichever machines they are", () => {
	expect(merge(["a"], ["b"], ["c"])).toMatchObject({ State: "degraded", Cause: "requests-failing" });
	expect(merge(["a", "b"], [], ["c"])?.Balancers.map(({ State }) => State)).toEqual(["degraded", "ok", "degraded"]);
});

it("clients that visit several machines count once, and are not passed on", () => {
	const merged = merge(["a", "b"], ["a"], ["b"]);
	expect(merged?.State).toBe("ok");
	expect(merged).not.toHaveProperty("FailingClients");
});
