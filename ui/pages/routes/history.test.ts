import { expect, it } from "vitest";
import { buildChart } from "./history.ts";

function balancer(StartMs: number, StepMs: number, Requests: number[], meanMs: number) {
	const Total = {
		Requests,
		ClientErrors: [],
		Errors: [],
		MeanMs: Requests.map(() => meanMs),
		Open: Requests.map(() => 2),
	};
	const History = { StartMs, EndMs: 80_000, StepMs, Total, Instances: [], Marks: [] };
	return { Node: "", Routes: [{ Address: "shop", Service: "web", History }] };
}

it("sums balancers with different steps, and scales the incomplete last step", () => {
	const Balancers = [balancer(0, 60_000, [60, 20], 100), balancer(60_000, 10_000, [30, 30], 20)];

	expect(buildChart({ Balancers, Silent: [] }, { Address: "shop" })?.total).toMatchObject([
		{ Requests: 1, MeanMs: 100, Open: 2 },
		{ Requests: 4, MeanMs: 40, Open: 4 },
	]);
	expect(buildChart({ Balancers, Silent: [] }, { Address: "blog" })).toBeUndefined();
});
