import { expect, test } from "vitest";
import { requireLeadership } from "./leadership.ts";

test("only a leader or a standalone server does the leader's work", () => {
	const leadership = (isLeader: boolean) => ({ isLeader: () => isLeader, observe() {} });
	expect(() => requireLeadership(undefined)).not.toThrow();
	expect(() => requireLeadership(leadership(true))).not.toThrow();
	expect(() => requireLeadership(leadership(false))).toThrow(expect.objectContaining({ code: "NO_LEADER" }));
});
