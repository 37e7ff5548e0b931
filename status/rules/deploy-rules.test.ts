import { expect, it } from "vitest";
import { healthy, member } from "../testing/facts.ts";
import { findUnfinishedDeployments } from "./deploy-rules.ts";

const members = [member("alive"), member("failed", { status: 4 })];

it.each([
	{ nodes: ["alive"], isFiltered: false, advice: "run disco deploy again" },
	{ nodes: ["alive", "gone"], isFiltered: false, advice: "run disco deploy again" },
	{ nodes: ["hidden"], isFiltered: true, advice: "run disco deploy again" },
	{ nodes: ["failed", "gone"], isFiltered: false, advice: "permanently gone, run disco kv delete" },
])("the advice for an unfinished deployment on $nodes is: $advice", ({ nodes, isFiltered, advice }) => {
	const Pending = Object.fromEntries(nodes.map((node) => [`web@${node}`, []]));
	const deployments = new Map([["shop", { Author: "ci", Since: "", Pending }]]);

	const findings = findUnfinishedDeployments({ ...healthy, members, isFiltered, deployments });
	expect(JSON.stringify(findings)).toContain(advice);
});
