import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { EnrollmentEndpoints } from "../../../endpoints/index.ts";
import { encodeJoinToken } from "../../identity/index.ts";
import type { ReloadableConfig } from "../dependencies.ts";
import { joinCluster } from "./join-cluster.ts";

it("lets an agent join again only if the cluster did not admit it", async () => {
	const dataDir = mkdtempSync(join(tmpdir(), "disco-join-"));
	const authorityHash = new Uint8Array(32);
	// Without servers, every join request fails before a connection is made.
	const token = encodeJoinToken({
		kind: "server",
		id: "00000000",
		secret: new Uint8Array(16),
		authorityHash,
		datacenter: "dc1",
		domain: "consul",
		servers: [],
	});
	const config = { dataDir, nodeName: "s1", server: true, identity: {} };
	const active = { current: () => ({ config }) } as unknown as ReloadableConfig;

	const joined = async (lacks: string, isMoving: boolean) => {
		const report = {
			stage: "offered",
			authorityIds: [Buffer.from(authorityHash).toString("hex")],
			agents: [{ node: "s1", lacks, isMoving }],
		};
		const enrollment = { stage: async () => report } as unknown as EnrollmentEndpoints;
		return joinCluster(token, { active, nodeId: "1", enrollment, pool: undefined });
	};

	await expect(joined("", false)).rejects.toThrow("it has already joined");
	await expect(joined("it has not reported to the leader yet", true)).rejects.toThrow("it has already joined");
	await expect(joined("it has not joined", false)).rejects.toMatchObject({ code: "JOIN_FAILED" });

	rmSync(dataDir, { recursive: true });
});
