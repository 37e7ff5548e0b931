import { expect, it } from "vitest";
import type { AutopilotState } from "../../../protocol/api/index.ts";
import { describeLag, formatFailureTolerance, toleranceAdvice } from "./tolerance.ts";

const state = (FailureTolerance: number, healthy: readonly boolean[]) => {
	const servers = healthy.map((Healthy, at) => [`id-${at + 1}`, { Name: `server-${at + 1}`, Healthy }] as const);
	const Voters = servers.map(([id]) => id);
	return { FailureTolerance, Servers: Object.fromEntries(servers), Voters } as unknown as AutopilotState;
};

it.each([
	[state(0, [true]), "none", "If this server fails, the cluster goes down. With two more"],
	[state(0, [true, true]), "none", "2 of 2 servers are healthy, and 2 are needed. Add another server."],
	[
		state(0, [true, true, false]),
		"none",
		"2 of 3 servers are healthy, and 2 are needed. Restart server-3, or remove it",
	],
	[state(1, [true, true, true]), "1 server", "if one server fails"],
	[state(2, [true, true, true, true, true]), "2 servers", "if 2 servers fail"],
])("%# says that the failure tolerance is %s", (given, count, text) => {
	expect(formatFailureTolerance(given)).toBe(`Failure tolerance: ${count}`);
	expect(toleranceAdvice(given)).toContain(text);
});

it("counts the entries that a server lacks", () => {
	expect([describeLag(7, 7), describeLag(8, 7), describeLag(6, 7), describeLag(1, 5)]).toEqual([
		"up to date",
		"up to date",
		"1 entry behind",
		"4 entries behind",
	]);
});
