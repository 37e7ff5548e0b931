import { expect, test, vi } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { createEtcdRole } from "./etcd-role.ts";
import { createRaftRole } from "./raft-role.ts";

const server = (id: string, status = "alive", engine = "raft") => ({
	id,
	name: id,
	address: `${id}:8300`,
	status,
	engine,
	voter: true,
});

/** Returns what the leader `a` needs, with spies for what it may do to other servers. */
function leaderWith(servers: readonly ReturnType<typeof server>[], autopilot = {}) {
	const clock = new FakeClock();
	const log = {
		state: () => ({ role: "leader", term: 1 }),
		leader: () => servers[0],
		cluster: () => ({ configuration: { servers: [server("a")] }, followers: [] }),
		transferLeadership: vi.fn(),
	};
	const leadership = { isLeader: () => true, observe() {} };
	const engine = {
		log,
		leadership,
		store: { autopilot: () => ({}) },
		setAddressResolver() {},
		setCallFilter: vi.fn(),
		delayVotes() {},
		onCallFailed() {},
	};
	const lost = { remember: async () => {} };
	const config = { cluster: { autopilot }, join: { start: [], retry: [] } };
	return {
		config,
		self: server("a"),
		engine,
		servers: () => servers,
		clock,
		activity: new Activity(clock),
		logger: silentLogger,
		lost,
		forceLeave: vi.fn(),
	};
}

test.each([
	["with another live server", "alive", true, ["b"]],
	["not if it is cut off from all others", "failed", true, []],
	["not if the cleanup is off", "alive", false, []],
])("a leader on etcd removes a failed server %s", async (_, status, cleanupDeadServers, removed) => {
	const deps = leaderWith([server("a", "alive", "etcd"), server("b", "failed", "etcd"), server("c", status, "etcd")], {
		cleanupDeadServers,
	});
	await createEtcdRole(deps as never).duties?.cleanUp(true);
	expect(deps.forceLeave.mock.calls.flat()).toEqual(removed);
});

test.each([createEtcdRole, createRaftRole])("the only server keeps its leadership (%#)", async (createRole) => {
	const deps = leaderWith([server("a")]);
	await createRole(deps as never).stepDown();
	expect(deps.engine.log.transferLeadership).not.toHaveBeenCalled();
});

test.each([
	["a member of the pool", { id: "b", address: "b:8300" }, undefined],
	["a server with another log", { id: "c", address: "c:8300" }, expect.stringContaining("same log")],
	["a stranger", { id: "d", address: "d:8300" }, expect.stringContaining("not in the gossip pool")],
	["a copy of a live server", { id: "a", address: "copy:8300" }, expect.stringContaining("same ID")],
])("decides on the Raft calls of %s", (_, peer, reason) => {
	const deps = leaderWith([
		server("a"),
		server("b"),
		server("c", "alive", "etcd"),
		{ ...server("a"), address: "copy:8300" },
	]);
	createRaftRole(deps as never).begin();
	expect(deps.engine.setCallFilter.mock.calls[0]?.[0](peer, 1)).toEqual(reason);
});
