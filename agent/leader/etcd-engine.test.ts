import { expect, it } from "vitest";
import { loadAgentConfig } from "../config/index.ts";
import { derivedNodeId } from "../data-directory/derived-node-id.ts";
import { etcdEntryBytesMax } from "../etcd/index.ts";
import { encodeCommand } from "../fsm/index.ts";

/** Returns the settings of a server that keeps its log in etcd and accepts values of this size. */
function load(valueBytesMax: number) {
	const hcl = `limits { kv_max_value_size = ${valueBytesMax} }`;
	const args = ["-server", "-engine=etcd://a", "-hcl", hcl];
	return loadAgentConfig(args, { hostName: "s1", env: {}, addresses: ["10.0.0.1"] });
}

it("stores the largest value that the configuration allows in one entry", () => {
	const bytes = 768 * 1024;
	expect(load(bytes)?.httpSettings.kvValueBytesMax).toBe(bytes);
	expect(() => load(bytes + 1)).toThrow("too large for the etcd engine");
	const operation = { verb: "set", key: "k".repeat(4_096), flags: 0n, index: 0, session: "" } as const;
	const value = new Uint8Array(bytes).fill(255);
	const command = encodeCommand({ kind: "txn", operations: [{ kind: "kv", ...operation, value }] });
	expect(command.length).toBeLessThan(etcdEntryBytesMax);
});

it("gives a server without a data directory the same ID at each start", () => {
	const id = derivedNodeId("dc1", "Server-1");
	expect(id).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
	expect(derivedNodeId("dc1", "server-1")).toBe(id);
	expect(new Set([id, derivedNodeId("dc2", "server-1"), derivedNodeId("dc1", "server-2")]).size).toBe(3);
});
