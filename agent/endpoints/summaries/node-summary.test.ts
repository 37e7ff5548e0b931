import { expect, it } from "vitest";
import { type NodeInfoRecord, noResultMark } from "../../state/index.ts";
import { summarizeNode } from "./node-summary.ts";

const check = (checkId: string, status: string, definition = {}) => ({
	...{ checkId, status, definition },
	...{ serviceId: "", name: checkId, output: "", notes: "" },
});
const starting = check("disk", "critical", noResultMark);

it.each([
	["only awaits a result", [check("serfHealth", "passing"), starting], true, 0],
	["has also failed", [check("serfHealth", "critical"), starting], undefined, 1],
	["has a check that fails without output", [check("disk", "critical")], undefined, 1],
])("summarizes a node that %s", (_, checks, isStarting, downCount) => {
	const record = { node: { node: "n1" }, services: [{ id: "web" }], checks } as unknown as NodeInfoRecord;
	const { Status, Starting, ServicesCritical } = summarizeNode(record, undefined);
	expect([Status, Starting, ServicesCritical]).toEqual(["critical", isStarting, downCount]);
});

it("gives the reason for a node's maintenance, even if a check fails", () => {
	const checks = [check("disk", "critical"), { ...check("_node_maintenance", "critical"), notes: "new disk" }];
	const record = { node: { node: "n1" }, services: [], checks } as unknown as NodeInfoRecord;
	expect(summarizeNode(record, undefined)).toMatchObject({ Status: "maintenance", Reason: "new disk" });
});
