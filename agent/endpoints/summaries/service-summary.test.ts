import { expect, it } from "vitest";
import { summarizeService } from "./service-summary.ts";

const instance = (node: string, ...checks: [checkId: string, output: string][]) => ({
	node: { node },
	service: { service: "api" },
	checks: checks.map(([checkId, output]) => ({ checkId, output, status: "critical", notes: "", definition: {} })),
});

function reasonOf(...instances: unknown[]) {
	const steps = summarizeService(instances as never, undefined);
	for (;;) {
		const { done, value } = steps.next();
		if (done) return value.Reason;
	}
}

it("takes the reason from an instance that should serve, and not from one in maintenance", () => {
	const resting = instance("n1", ["serfHealth", "unreachable"], ["_node_maintenance", "new disk"]);
	expect(reasonOf(resting, instance("n2", ["http", "disk full"]))).toBe("disk full");
	expect(reasonOf(resting)).toBe("new disk");
});
