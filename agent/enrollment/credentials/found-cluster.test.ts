import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { AclEndpoints, AclTokenInput } from "../../endpoints/index.ts";
import type { EnrollmentChange, StateStore } from "../../state/index.ts";
import { createFirstIdentity, createSigner } from "../identity/index.ts";
import { initializeClusterState } from "./found-cluster.ts";

it("completes an open cluster after a server was killed, and forgets another one that was killed before", async () => {
	const clock = new FakeClock();
	const nowMs = clock.nowMs();
	const signer = createSigner("disco dc1", { nowMs, servers: {} });
	const identity = createFirstIdentity({
		datacenter: "dc1",
		domain: "consul",
		node: "s2",
		nodeId: "2",
		addresses: ["127.0.0.1"],
		nowMs,
		signer,
		authorities: [signer.certificate],
		founding: { managementToken: "secret" },
		gossipKey: "",
	});
	const secrets: string[] = [];
	const deleted: string[] = [];
	const changes: string[] = [];

	const acl = {
		setToken: async ({ secretId = "" }: AclTokenInput) => {
			secrets.push(secretId);
			return { accessorId: `id of ${secretId}` };
		},
		deleteToken: async (id: string) => void deleted.push(id),
	} as unknown as AclEndpoints;

	const store = {
		enrollment: {
			get: () => ({ value: undefined }),
			admissions: () => [
				{ nodeId: "1", accessorIds: ["a", "b"] },
				{ nodeId: "2", accessorIds: ["c"] },
			],
		},
		acl: { tokens: { withSecret: () => ({ value: undefined }) } },
	} as unknown as StateStore;

	const write = async (change: EnrollmentChange) => {
		changes.push(change.kind === "forget" ? `forget ${change.nodeIds.join()}` : change.kind);
	};

	const config = { identity: { ...identity, stage: "offered" }, nodeName: "s2", datacenter: "dc1" } as RuntimeConfig;
	initializeClusterState(config, { store, acl, leadership: undefined, write, clock, logger: silentLogger });
	await expect.poll(() => changes).toEqual(["admit", "forget 1", "create"]);

	const { agent, dns, registrator, template } = identity.tokens;
	expect(secrets).toEqual([agent, dns, registrator, template, "secret"]);
	expect(deleted).toEqual(["a", "b"]);
});
