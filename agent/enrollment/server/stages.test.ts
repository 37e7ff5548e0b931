import { describe, expect, it } from "vitest";
import { createCa } from "../../../lib/x509/index.ts";
import { type ClusterStage, clusterStages } from "../../../protocol/api/index.ts";
import { read, write } from "../../datacenter/testing/test-server.ts";
import type { ServerPool } from "../../endpoints/server-pool.ts";
import { aclTestSettings, startAclServer } from "../../security/authorization/acl/testing/acl-server.ts";
import { type AgentFacts, assessReadiness, type PoolAgent } from "./stages.ts";

const agent = { nodeId: "id-1", node: "n1", address: "10.0.0.1", isServer: false, isDisco: true, isAlive: true };
const server = { ...agent, isServer: true };
const consul = { ...agent, isDisco: false };
const admission = { isRemoved: false };
const followerIn = (stage: ClusterStage, isReachable = true) => ({
	report: { nodeId: "id-1", node: "n1", trusts: [], signerId: "", publicKey: "", stage },
	isReachable,
});
const nothing: AgentFacts = { admission: undefined, follower: undefined, hasKey: true, isPlain: false };

describe("an agent is ready for the next stage", () => {
	it.each<[string, ClusterStage, PoolAgent, Partial<AgentFacts>, string]>([
		["a client in the first stage", "offered", agent, {}, ""],
		["a server that has not joined", "offered", server, {}, "token create server"],
		["a client that has not joined", "joined", agent, {}, "token create client"],
		["a removed one", "joined", agent, { admission: { isRemoved: true } }, "it has not joined"],
		["one that is off", "joined", { ...agent, isAlive: false }, { admission }, "not reachable"],
		["one that has not reported", "used", agent, { admission }, "not reported"],
		["one that was connected", "used", agent, { admission, follower: followerIn("used", false) }, "not reported"],
		["one that is behind", "used", agent, { admission, follower: followerIn("joined") }, 'still in stage "joined"'],
		["one that has followed", "used", agent, { admission, follower: followerIn("used") }, ""],
		[
			"one without the key",
			"joined",
			agent,
			{ admission, follower: followerIn("joined"), hasKey: false },
			"gossip key",
		],
		["Consul's without the key", "joined", consul, { hasKey: false }, "it is a Consul agent"],
		["Consul's without TLS", "used", consul, { isPlain: true }, "it connects without TLS"],
		["Consul's that was changed", "used", consul, {}, ""],
	])("%s", (_, stage, who, facts, lacks) => {
		const found = assessReadiness(stage, who, { ...nothing, ...facts });
		expect(found.lacks).toContain(lacks);
		expect(found.lacks === "").toBe(lacks === "");
	});
});

/**
 * Starts a server whose cluster is in the given stage. Its own agent keeps up with the stage, and another agent has not
 * joined.
 */
async function start(stage: ClusterStage | undefined, pool: Partial<ServerPool> = {}) {
	const agents: PoolAgent[] = [{ ...server, node: "s1", nodeId: "id-s1" }];
	const settings = {
		signerAccess: () => ({ nodeId: "id-s1", privateKey: "", sealKey: "" }),
		servers: () => [],
		joinAddresses: () => [],
		gossipKey: async () => "",
		createGossipKey: async () => new Uint8Array(),
		gossipKeyWithReference: () => undefined,
		agents: () => agents,
		agentsWithoutGossipKey: async () => new Set<string>(),
		datacenterLinks: { wanAddresses: () => ({ join: [], servers: [] }), primary: () => undefined },
	};
	const started = await startAclServer(aclTestSettings(), pool, { enrollment: () => settings });
	const { store, endpoints, clock } = started;
	const ca = createCa({ commonName: "disco dc1" }, { days: 1, nowMs: clock.nowMs() }).certificate;
	const signer = { certificate: ca, chain: [], sealedKey: "", sealKeys: {} };
	const content = { authorities: [ca], signer, domain: "consul", ...(stage === undefined ? {} : { stage }) };

	store.enrollmentChange(1_000, { kind: "create", content });
	const joined = {
		...({ nodeId: "id-s1", node: "s1", kind: "server", keyHash: "", tokenId: "" } as const),
		admittedMs: 0,
		expiresMs: 0,
		accessorIds: [],
		isRemoved: false,
	};

	store.enrollmentChange(1_001, { kind: "admit", admission: joined, usedToken: "" });
	const { enrollment } = endpoints;

	const follow = async () => {
		const present = store.enrollment.get().value?.stage;
		const report = { ...followerIn("offered").report, nodeId: "id-s1", node: "s1" };
		await enrollment.follow({ ...report, ...(present === undefined ? {} : { stage: present }) }, read);
	};

	const change = (direction: "next" | "back", isForced = false) =>
		enrollment.changeStage({ direction, isForced }, write);
	return { agents, enrollment, follow, change, store, clock };
}

it("leads through all stages and back, when the agents follow", async () => {
	const { follow, change, clock } = await start("offered");
	await expect(change("back")).rejects.toThrow("this is the first stage");
	for (const stage of clusterStages.slice(1)) {
		if (stage === "enforced") await clock.advanceAsync(360_000);
		await follow();
		expect(await change("next")).toMatchObject({ stage, agents: [{ node: "s1", isMoving: true }] });
	}
	await expect(change("next")).rejects.toThrow("this is the last stage");
	for (const stage of clusterStages.slice(0, -1).toReversed()) {
		await follow();
		expect((await change("back")).stage).toBe(stage);
	}
});

it("does not skip the counting, unless it is forced", async () => {
	const { follow, change, clock } = await start("required");
	await clock.advanceAsync(600_000);
	await follow();
	await change("next");
	await clock.advanceAsync(20_000);
	await follow();
	await expect(change("next")).rejects.toThrow(/for only 20 s.*Try again in 340 s/);
	expect((await change("next", true)).stage).toBe("enforced");
});

it("names the agents that are not ready, and continues only if it is forced", async () => {
	const { agents, follow, change } = await start("joined");
	await follow();
	for (let number = 1; number <= 12; number++) agents.push({ ...agent, node: `n${number}` });
	await expect(change("next")).rejects.toThrow(
		/^some agents are not ready for stage "used":\n {2}n1: it has not joined/,
	);
	await expect(change("next")).rejects.toThrow("and 2 more");
	expect((await change("next", true)).stage).toBe("used");
	// An agent that still uses TLS could not reach a server that rejects TLS.
	await expect(change("back")).rejects.toThrow("not ready");
});

it("changes nothing in clusters that were secure from the start, or with older servers", async () => {
	const { enrollment, change } = await start(undefined);
	await expect(enrollment.stage(write)).rejects.toMatchObject({ code: "STAGE_NONE" });
	await expect(change("next")).rejects.toMatchObject({ code: "STAGE_NONE" });
	const older = await start("required", { dataFormat: () => 3 });
	await older.follow();
	await expect(older.change("next")).rejects.toMatchObject({ code: "SERVERS_OUTDATED" });
});

it("of two changes of the stage that begin together, one is refused", async () => {
	const { enrollment } = await start("offered");
	const change = () => enrollment.changeStage({ direction: "next", isForced: true }, write);
	expect(await Promise.allSettled([change(), change()])).toMatchObject([
		{ status: "fulfilled" },
		{ reason: { code: "STAGE_REFUSED" } },
	]);
});
