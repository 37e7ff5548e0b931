import { afterEach, expect, test } from "vitest";
import { openToAll } from "../../endpoints/index.ts";
import { startCluster } from "../../enrollment/server/testing/secure-cluster.ts";
import { startAclServer, unknownId } from "../../security/authorization/acl/testing/acl-server.ts";
import { parseFilter } from "../filter/syntax.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";
import { withReservedBytes } from "../wire/read-body.ts";

afterEach(closeAgents);

const query = { Name: "q", Service: { Service: "web" } };
const coordinate = (Coord?: object) => ({ Node: "n1", Coord });

test.each([
	["PUT", `acl/role/${unknownId}`, { ID: "other" }, "do not match"],
	["PUT", `acl/token/${unknownId}`, { AccessorID: "other" }, "do not match"],
	["PUT", `acl/binding-rule/${unknownId}`, { ID: "other" }, "do not match"],
	["PUT", "acl/auth-method/a", { Name: "other" }, "do not match"],
	["GET", `acl/token/${unknownId}`, undefined, "ACL not found"],
	["GET", `acl/token/${unknownId}?expanded`, undefined, "ACL not found"],
	["GET", `acl/token/self?token=${unknownId}`, undefined, "ACL not found"],
	["DELETE", "operator/raft/peer", undefined, "either ?id"],
	["DELETE", "operator/raft/peer?id=a&address=b", undefined, "only one of"],
	["POST", "query", { ...query, ID: unknownId }, "ID must be empty"],
	["POST", "query", { ...query, Token: "<hidden>" }, "redacted token"],
	["PUT", "disco/cluster/join-token", { Kind: "admin" }, "Kind must be"],
	["PUT", "disco/cluster/join-token", { Kind: "client", NewDatacenter: "dc2" }, "NewDatacenter must be"],
	["PUT", "disco/cluster/join-token", { Kind: "datacenter", NewDatacenter: "dc2", Node: "n" }, "Node must be empty"],
	["PUT", "disco/cluster/consul-agent", {}, "Node must be"],
	["PUT", "disco/cluster/stage", { Direction: "forward" }, "next or back"],
	["PUT", "disco/kv-copy/?to=b&move", undefined, "Missing key name"],
	["PUT", "coordinate/update", coordinate(), "incompatible coordinate"],
	["PUT", "coordinate/update", coordinate({ Vec: [1] }), "1 dimensions"],
	["PUT", "txn", Array.from({ length: 1_000 }, () => ({ KV: { Verb: "get", Key: "a" } })), "too many operations"],
	["PUT", "txn", [{ Node: { Verb: "set", Node: {} } }], "Must provide node"],
	["PUT", "txn", [{ Service: { Verb: "set", Node: "n1", Service: { ID: "a" } } }], "Must provide service name"],
	["GET", `disco/keys/?search=${"x".repeat(201)}`, undefined, "at most 200"],
	[
		"GET",
		`disco/instances?${Array.from({ length: 65 }, (_, at) => `service=s${at}`).join("&")}`,
		undefined,
		"at most 64",
	],
	["POST", "operator/raft/transfer-leader?id=a", undefined, "was not found"],
	["PUT", "kv/a?release=", undefined, "missing session"],
	["GET", "snapshot?format=zip", undefined, "Invalid format"],
	["GET", "kv/a?cached&consistent", undefined, "conflicting"],
	["GET", "health/service/web?passing=maybe", undefined, "?passing"],
	["PUT", "agent/maintenance?enable=maybe", undefined, "Invalid value for enable"],
])("the %s request %# is refused", async (method, path, body, reason) => {
	const [{ endpoints }, { enrollment }] = [await startAclServer(), await startCluster()];
	const { base } = await agent({}, { endpoints: openToAll({ ...endpoints, enrollment }) });
	const response = await fetch(`${base}/v1/${path}`, { method, body: JSON.stringify(body) });
	expect(await response.text()).toContain(reason);
	expect(response.ok).toBe(false);
});

test("the bodies that are being read have a common limit", async () => {
	const reserve = (use: () => Promise<unknown>) => withReservedBytes(200 * 1024 ** 2, use);
	await expect(reserve(() => reserve(async () => "read"))).rejects.toHaveProperty("code");
	expect(await reserve(async () => "read")).toBe("read");
});

test("a filter has a limited length", () => {
	expect(() => parseFilter(`a == "${"x".repeat(16_384)}"`)).toThrow("longer than");
});
