import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { createKeyPair } from "../../../lib/x509/index.ts";
import { createSigner, signAgentCertificate } from "../identity/index.ts";
import { testNodeId } from "../server/testing/secure-cluster.ts";
import { hashRemovedIds, openRemovedElsewhere, removedTag } from "./removed-elsewhere.ts";

function certificate(number: number, datacenter: string, ca = "disco dc1"): X509Certificate {
	const nowMs = Date.now();
	const signer = createSigner(ca, { nowMs, servers: {} });
	const agent = {
		node: "n",
		nodeId: testNodeId(number),
		kind: "server",
		datacenter,
		nowMs,
		publicKey: createKeyPair().publicKey,
	} as const;
	return new X509Certificate(
		signAgentCertificate({ signer, domain: "consul" }, agent, { ...signer, nodeId: "", privateKey: "" }),
	);
}

it("refuses what other datacenters have removed of their own, also after a failed question and a restart", async () => {
	const clock = new FakeClock();
	const removed: Record<string, string[]> = {
		dc1: [testNodeId(11), testNodeId(40)],
		dc3: [testNodeId(12), testNodeId(50)],
	};

	const server = (dc: string, number: number) => {
		const tag = hashRemovedIds(removed[dc] ?? []);
		const tags = { role: "consul", dc, id: testNodeId(number), port: "8300", vsn: "2", build: "1.14.4:0.3.0:disco" };
		return {
			name: `s${number}`,
			address: `10.0.0.${number}`,
			port: 8302,
			status: "alive",
			tags: { ...tags, ...(tag && { [removedTag]: tag }) },
		} as const;
	};

	let file: Uint8Array | undefined;
	const asked: string[] = [];
	const open = () =>
		openRemovedElsewhere({
			path: "file",
			datacenter: "dc2",
			primaryDatacenter: "dc1",
			members: () => [server("dc2", 2), server("dc1", 1), server("dc3", 3)],
			async fetchRemovedIds(datacenter) {
				if (asked.push(datacenter) === 1) throw new Error("connection refused");
				return removed[datacenter] ?? [];
			},
			onChanged() {},
			disk: {
				read: async () => file,
				async writeAtomic(_, content) {
					file = content;
				},
			},
			clock,
			logger: silentLogger,
		});
	const first = await open();

	first.poolChanged();
	await clock.advanceAsync(10_000);
	first.poolChanged();
	expect(asked).toEqual(["dc1", "dc3", "dc1"]);

	const certificates = [
		...[certificate(11, "dc1"), certificate(12, "dc1"), certificate(12, "dc3")],
		...[certificate(41, "dc4", `disco dc4 ${testNodeId(40)}`), certificate(51, "dc5", `disco dc5 ${testNodeId(50)}`)],
	];
	for (const { findRefusalReason } of [first, await open()])
		expect(certificates.map(findRefusalReason)).toEqual([
			...["its agent was removed from datacenter dc1", undefined, "its agent was removed from datacenter dc3"],
			...["its datacenter was removed from the cluster", undefined],
		]);
});
