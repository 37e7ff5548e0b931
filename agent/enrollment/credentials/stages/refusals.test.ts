import { expect, test, vi } from "vitest";
import { FakeClock } from "../../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../../lib/log/index.ts";
import { testCa } from "../../../../lib/x509/testing/test-ca.ts";
import { scratchDir } from "../../../../test/support/scratch.ts";
import { signerFromExistingCa } from "../../identity/first-identity.ts";
import { parseIdentity, readIdentity } from "../../identity/identity.ts";
import { encodeJoinToken } from "../../identity/join-token.ts";
import { handLeadershipToSigner } from "./hand-leadership-to-signer.ts";
import { joinCluster } from "./join-cluster.ts";
import { secureCluster } from "./secure-cluster.ts";

const withoutTls = { certFile: "", caFile: "", caFolder: "" };

test.each([
	["has a CA", { record: {} }, "already has a CA"],
	["is asked on a follower", { isLeader: false }, "not the leader"],
	["has other datacenters", { datacenters: ["dc1", "dc2"] }, "other datacenters"],
	["uses TLS with its own CA", { tls: { ...withoutTls, caFile: "ca.pem" } }, "already use TLS"],
])("no new CA is created for a cluster that %s", async (_, fields, reason) => {
	const { record, isLeader, datacenters, tls } = {
		record: undefined,
		isLeader: true,
		datacenters: ["dc1"],
		tls: withoutTls,
		...fields,
	};
	const dir = scratchDir();
	const config = { dataDir: dir.path(), datacenter: "dc1", tls: { internalRpc: tls } };
	const server = {
		engine: { store: { enrollment: { get: () => ({ value: record }) } }, leadership: { isLeader: () => isLeader } },
		cluster: { serverPool: { dataFormat: () => 4 }, leaderAddress: () => "", servers: () => [] },
		datacenters: { names: () => datacenters },
	};

	const parts = { active: { current: () => ({ config }) }, server };
	await expect(secureCluster({ managementToken: "", authority: undefined }, parts as never)).rejects.toThrow(reason);
	expect(dir.list()).toEqual([]);
});

test.each([
	["another cluster's token", "client", 2, "different cluster"],
	["a server's token", "server", 1, "not for a client"],
] as const)("a running client does not join with %s", async (_, kind, hashByte, reason) => {
	const dir = scratchDir();
	const names = { id: "00000000", datacenter: "dc1", domain: "consul", servers: ["127.0.0.1:0"] };
	const token = encodeJoinToken({
		...names,
		kind,
		secret: new Uint8Array(16),
		authorityHash: new Uint8Array(32).fill(hashByte),
	});
	const parts = {
		active: { current: () => ({ config: { dataDir: dir.path(), server: false } }) },
		enrollment: { stage: async () => ({ authorityIds: ["01".repeat(32)], agents: [] }) },
	};

	await expect(joinCluster(token, parts as never)).rejects.toThrow(reason);
	expect(dir.list()).toEqual([]);
});

test("a CA that could not sign certificates is refused", () => {
	const ca = testCa("CA");
	const leaf = ca.issue(["a"]);
	expect(signerFromExistingCa({ certificate: ca.cert, privateKey: ca.key }).sealedKey).not.toContain("PRIVATE");
	expect(() => signerFromExistingCa({ certificate: ca.cert, privateKey: leaf.key })).toThrow("different certificate");
	expect(() => signerFromExistingCa({ certificate: leaf.cert, privateKey: leaf.key })).toThrow("not allowed to sign");
});

test("an identity that cannot be read does not count as none, which would start the agent without security", () => {
	expect(() => readIdentity(scratchDir({ "cluster/identity.json/file": "" }).path())).toThrow("cannot be read");
	expect(() => parseIdentity("file", '{"format": 2}')).toThrow("newer version");
});

test.each([
	["a client", undefined, "not a server"],
	[
		"a cluster with a CA",
		{ engine: { leadership: {}, store: { enrollment: { get: () => ({ value: {} }) } } } },
		"already has a CA",
	],
])("%s is not secured", async (_, server, reason) => {
	const parts = { active: { current: () => ({ config: { dataDir: "/data" } }) }, server } as never;
	await expect(secureCluster({} as never, parts)).rejects.toThrow(reason);
});

test.each([
	[true, false, 1],
	[true, true, 0],
	[false, false, 0],
])("only a leader (%s) without the CA's key (%s) hands its leadership over", (isLeader, hasKey, count) => {
	const transfer = vi.fn(async () => {});
	const enrollment = { get: () => ({ value: { stage: "joined" } }), admissions: () => [{ kind: "server" }] };
	const leadership = { isLeader: () => isLeader, observe: (changed: () => void) => changed() };
	const parts = { store: { enrollment }, leadership, hasKey: () => hasKey, isAlive: () => true, transfer };
	handLeadershipToSigner({ ...parts, clock: new FakeClock(), logger: silentLogger } as never);
	expect(transfer).toHaveBeenCalledTimes(count);
});
