import { expect, it } from "vitest";
import type { BriefNodeSummary } from "../../../protocol/api/index.ts";
import type { LostServerInfo } from "../../situation.ts";
import { buildNodeStates } from "./node-states.ts";

it("counts a server in maintenance as down only if it is lost", () => {
	const summaries = ["m1", "m2"].map(
		(Node) => ({ Node, Status: "maintenance", Reason: "new disk" }) as BriefNodeSummary,
	);
	expect(buildNodeStates(summaries, [{ name: "m2" } as LostServerInfo])).toMatchObject([
		{ state: "maintenance", reason: "new disk" },
		{ state: "critical", reason: "Stopped responding while in maintenance" },
	]);
});
