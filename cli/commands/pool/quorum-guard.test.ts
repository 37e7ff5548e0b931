import { describe, expect, it } from "vitest";
import { openTerminal, refusal } from "../../testing/terminal.ts";

/** Describes the servers s0, s1 and so on. `a` is alive, `f` has failed, and `n` is alive but does not vote. */
function cluster(states: string) {
	const servers = [...states].map((state, at) => ({
		ID: `s${at}`,
		Name: `s${at}`,
		Node: `s${at}`,
		Address: `10.0.0.${at}:8300`,
		Voter: state !== "n",
		SerfStatus: state === "f" ? "failed" : "alive",
	}));
	const members = servers.map(({ ID, Name, SerfStatus }, at) => ({
		Name,
		Addr: `10.0.0.${at}`,
		Status: SerfStatus === "alive" ? 1 : 4,
		Tags: { id: ID, role: "consul", port: "8300" },
	}));
	return {
		"GET /v1/agent/self": { Config: { NodeID: "s0", Server: true } },
		"GET /v1/agent/members": members,
		"GET /v1/operator/raft/configuration": { Servers: servers },
		"GET /v1/operator/autopilot/health": { Servers: servers },
	};
}

describe.each([
	["leave", "PUT /v1/agent/leave"],
	["force-leave s0", "PUT /v1/agent/force-leave/s0"],
	["cluster remove s0", "DELETE /v1/disco/cluster/agent/s0"],
	["operator raft remove-peer -id=s0", "DELETE /v1/operator/raft/peer"],
	["operator raft remove-peer -datacenter=dc2 -address=10.0.0.0:8300", "DELETE /v1/operator/raft/peer"],
])("disco %s", (line, removal) => {
	it("refuses unless a quorum is known to remain", async () => {
		const { disco, replies, writes } = await openTerminal();
		const hidden = { "GET /v1/operator/raft/configuration": 403, "GET /v1/operator/autopilot/health": 403 };

		for (const [state, reason] of [
			[cluster("aaf"), "would block all writes"],
			[cluster("aafn"), "would block all writes"],
			[cluster("aaaff"), "would block all writes"],
			[cluster("faf"), "too few servers"],
			[{ ...cluster("aaa"), ...hidden }, "failed to check"],
		] as const) {
			Object.assign(replies, state);
			expect(await disco(line)).toEqual(refusal(reason));
		}
		expect(writes).toEqual([]);
	});

	it("requests the removal if a quorum remains, or with -force", async () => {
		const { disco, replies, writes } = await openTerminal({ [removal]: 403 });

		for (const [states, option] of [
			["aaa", ""],
			["faa", ""],
			["aaf", " -force"],
		] as const) {
			Object.assign(replies, cluster(states));
			await disco(line + option);
			expect(writes.splice(0), states).toEqual([removal]);
		}
	});
});
