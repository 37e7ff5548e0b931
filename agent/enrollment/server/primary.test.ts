import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { write } from "../../datacenter/testing/test-server.ts";
import { createAgentKey, datacenterSigner, decodeJoinToken } from "../identity/index.ts";
import {
	advanceWithAgents,
	createKeyProof,
	privateKeyPem,
	startCluster,
	testNodeId,
} from "./testing/secure-cluster.ts";

/** Starts a primary datacenter, and `dc2`, which has joined it. Each has one agent. */
async function startDatacenters() {
	const primary = await startCluster();
	const { enrollment, clock } = primary;
	const id = { nodeId: testNodeId(9), node: "*.dc2" };
	const ask = (privateKey: string, credentials: { tokenId?: string; secret?: string; agentToken?: string }) =>
		enrollment.admit(
			{ tokenId: "", secret: "", agentToken: "", ...credentials, ...id, ...createKeyProof(privateKey), clockMs: 0 },
			write,
		);
	const input = { kind: "datacenter", ttlMs: 60_000, uses: 1, node: "dc2" } as const;
	const token = decodeJoinToken((await enrollment.createToken(input, write)).token);
	const key = privateKeyPem(createAgentKey());
	const secret = Buffer.from(token.secret).toString("base64");
	const { certificate, authorities, tokens } = await ask(key, { tokenId: token.id, secret });
	const agentToken = tokens?.replication ?? "";
	const second = await startCluster({}, undefined, {
		datacenter: "dc2",
		fakeClock: clock,
		authorities,
		signer: datacenterSigner(certificate, key),
		primary: {
			datacenter: { datacenter: "dc1", join: [], servers: [] },
			token: agentToken,
			enrollment: () => enrollment,
			renew: ({ privateKey }) => ask(privateKeyPem(privateKey), { agentToken }),
		},
	});

	return { primary, second, clock };
}

it("replaces another datacenter's CA too, and waits for its agents", async () => {
	const { primary, second, clock } = await startDatacenters();
	const { enrollment } = primary;
	await advanceWithAgents(clock, 60_000, [primary.first, second.first]);
	await enrollment.rotateAuthority(false, write);
	await advanceWithAgents(clock, 60_000, [primary.first]);

	const renewing = await enrollment.authority(write);
	expect(renewing).toMatchObject({ step: "renew", waiting: [{ node: "*.dc2", need: "certificate" }] });
	await advanceWithAgents(clock, 60_000, [primary.first, second.first]);
	expect((await enrollment.authority(write)).step).toBe("none");
	expect([primary.first.trusts(), second.first.trusts()]).toEqual([[renewing.signerId], [renewing.signerId]]);

	const [root, own] = [primary, second].map(
		({ store }) => new X509Certificate(store.enrollment.get().value?.signer.certificate ?? ""),
	);
	expect(own?.verify((root as X509Certificate).publicKey)).toBe(true);
	expect(own?.subject).toBe(`CN=disco dc2 ${testNodeId(9)}`);
});
