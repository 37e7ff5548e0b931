import { expect, it } from "vitest";
import { buildStatus } from "./status.ts";
import { healthy, server, serverMember } from "./testing/facts.ts";

it.each([
	[1, {}],
	[0, { disco_fault: "disk-full" }],
])("%i of three servers may fail if one has the tags %j", (expected, tags) => {
	const servers = ["n1", "n2", "n3"].map((name) => server(name));
	const members = [serverMember("n1", 1), serverMember("n2", 1), serverMember("n3", 1, tags)];
	expect(buildStatus({ ...healthy, servers, members }, 0).Overview?.FailureTolerance).toBe(expected);
});
