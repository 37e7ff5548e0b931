import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import { buildZeroFamilies, createMetrics, formatMetrics } from "../../lib/metrics/index.ts";
import type { Endpoints, ReadOptions } from "../endpoints/index.ts";
import { agentMetrics, countClientCalls, countMemberEvents } from "./index.ts";
import { type RaftSources, watchRaft } from "./raft-events.ts";

function registry() {
	const clock = new FakeClock();
	const metrics = createMetrics(clock, agentMetrics);
	const counted = () => Object.fromEntries(metrics.report().totals.counters.map(({ name, sum }) => [name, sum]));
	return { clock, metrics, counted };
}

it("counts elections, also those that end between two looks, and measures followers only on the leader", () => {
	const { clock, metrics, counted } = registry();
	let state: ReturnType<RaftSources["state"]> = { role: "follower", term: 1 };
	const stop = watchRaft(metrics, { state: () => state, overdueMs: () => [0, 300], busyFraction: () => 0.5 }, clock);
	clock.advance(0);

	for (const [role, term] of [
		["follower", 2],
		["candidate", 2],
		["leader", 3],
		["leader", 4],
		["follower", 5],
	] as const) {
		state = { role, term };
		clock.advance(500);
	}

	stop();
	expect(counted()).toEqual({ "raft.state.follower": 2, "raft.state.candidate": 2, "raft.state.leader": 2 });
	const contact = metrics.report().totals.samples.find(({ name }) => name === "raft.leader.lastContact");
	expect(contact).toMatchObject({ count: 4, max: 300 });
});

it("counts the calls of a client agent and their failures, but not waits that the caller has ended", async () => {
	const { metrics, counted } = registry();
	const get = async (code: ErrorCode | "") => {
		if (code !== "") throw new DiscoError(code, code);
	};
	const { kv } = countClientCalls({ kv: { get } } as unknown as Endpoints, metrics);
	const codes = ["", "NO_LEADER", "SERVER_OVERLOADED", "WAIT_ABORTED"];
	const results = await Promise.allSettled(codes.map((code) => kv.get(code, {} as ReadOptions)));
	expect(results.filter(({ status }) => status === "rejected")).toHaveLength(3);
	expect(counted()).toEqual({ "client.rpc": 4, "client.rpc.failed": 1, "client.rpc.exceeded": 1 });
});

it("counts a member that returns within a minute as a flap", () => {
	const { clock, metrics, counted } = registry();
	const changed = countMemberEvents(metrics, clock);
	for (const awayMs of [1_000, 61_000]) {
		changed({ name: "a", status: "failed" });
		clock.advance(awayMs);
		changed({ name: "a", status: "alive" });
	}
	expect(counted()).toMatchObject({ "serf.member.failed": 2, "serf.member.flap": 1 });
});

it("has the series of alerts before their first event", () => {
	const { metrics } = registry();
	metrics.count("client.rpc");
	const text = formatMetrics(buildZeroFamilies(metrics.report(), "consul"));
	expect(text).toContain("\nconsul_client_rpc_failed 0\n");
	expect(text).toContain('\nconsul_raft_leader_lastContact{quantile="0.9"} NaN\n');
	expect(text).not.toContain("consul_client_rpc ");
});
