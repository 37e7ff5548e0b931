import { expect, test } from "vitest";
import { createKeyPair } from "../../../lib/x509/index.ts";
import { startServer, write } from "../../datacenter/testing/test-server.ts";
import { requireAgentCapacity } from "./consul-clients.ts";
import { replaceRoutesKey } from "./routes-key.ts";
import { advanceWithAgents, startCluster } from "./testing/secure-cluster.ts";

test("of two rotations that begin together, one is refused", async () => {
	const { enrollment, clock, first } = await startCluster();
	await advanceWithAgents(clock, 60_000, [first]);
	const results = await Promise.allSettled(
		[false, false].map((isUrgent) => enrollment.rotateAuthority(isUrgent, write)),
	);
	expect(results).toMatchObject([{ status: "fulfilled" }, { reason: { code: "ROTATION_REFUSED" } }]);
});

test("a secondary datacenter cannot replace the CA of the primary one", async () => {
	const { enrollment, store } = await startCluster();
	const other = await startCluster();
	const { value: record } = store.enrollment.get();
	const content = { ...record, authorities: other.store.enrollment.get().value?.authorities };
	store.enrollmentChange(2_000, { kind: "set", content, index: record?.modifyIndex } as never);
	await expect(enrollment.rotateAuthority(true, write)).rejects.toThrow("belongs to the primary datacenter");
});

test("a key for the routes that was not stored does not count as replaced", async () => {
	const server = { store: { enrollment: { admissions: () => [] } }, write: async () => false };
	const key = Buffer.alloc(32).toString("base64");
	await expect(replaceRoutesKey(key, server as never, {} as never, { all: () => new Map() } as never)).rejects.toThrow(
		"same time",
	);
});

test("the number of agents is limited", () => {
	const withAgents = (length: number) => ({ store: { enrollment: { admissions: () => ({ length }) } } }) as never;
	expect(() => requireAgentCapacity(withAgents(49_999))).not.toThrow();
	expect(() => requireAgentCapacity(withAgents(50_000))).toThrow("limit of 50000 agents");
});

test("the CA reads no oversized public key", async () => {
	const { authority: ca } = (await startServer()).endpoints;
	const { publicKey } = createKeyPair();
	const padded = publicKey.padEnd(4_097, "\n");
	await expect(ca.signService({ service: "web", publicKey }, write)).resolves.toBeDefined();
	await expect(ca.signService({ service: "web", publicKey: padded }, write)).rejects.toThrow("key");
	await expect(ca.signAgent({ node: "n", publicKey: padded, dnsNames: [], ipAddresses: [] }, write)).rejects.toThrow(
		"key",
	);
});
