import { expect, test } from "vitest";
import { methods } from "../../wire/methods.ts";
import { callServer } from "../servers.ts";
import { serverAddress, startPair } from "../testing/server-pair.ts";
import { checkPermissions } from "./acl-authorize.ts";

test.each([
	["kvApply", { Op: "set" }, "Must provide key"],
	["sessionApply", { Op: "other" }, "Invalid session operation"],
	["sessionApply", { Op: "destroy" }, "Must provide ID"],
	[
		"txnRead",
		{
			Ops: [
				{
					KV: null,
					Node: null,
					Service: null,
					Check: null,
					Session: { Verb: "delete", Session: methods.sessionApply.argument.zero.Session },
				},
			],
		},
		"only read operations",
	],
] as const)("another agent's call %s with %j is refused", async (name, argument, reason) => {
	const { clientNetwork: network, clock, during } = await startPair();
	const call = { method: methods[name], argument: { Datacenter: "dc1", ...argument }, timeoutMs: 1_000 } as never;
	await expect(during(callServer({ network, clock }, serverAddress, call))).rejects.toThrow(reason);
});

test.each([
	["other", "read", "Invalid ACL resource"],
	["key", "other", "Invalid access level"],
])("the permission %s:%s is not allowed by default", async (Resource, Access, reason) => {
	const token = { policies: [], defaultPolicy: "allow" } as never;
	await expect(checkPermissions(token, "dc1", [{ Resource, Segment: "", Access }])).rejects.toThrow(reason);
});
