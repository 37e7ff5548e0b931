import { describe, expect, it } from "vitest";
import type { RaftServer } from "../../../protocol/api/index.ts";
import { findObstacles } from "./obstacles.ts";
import type { Side } from "./side.ts";

const server = (Node: string, Leader = false): RaftServer => {
	return { ID: Node, Node, Address: `${Node}:8300`, Leader, ProtocolVersion: "3", Voter: true };
};
const side = {
	address: "a",
	version: "1.14.4",
	datacenter: "dc1",
	isLeader: true,
	leavesWhenStopped: false,
	hasAcls: false,
	usesTls: false,
	isOnEtcd: false,
	refusesAgents: false,
	clients: [],
	gossipKey: "key",
	hasOneKey: true,
	leaderAddress: "old-1:8300",
	joinAddresses: [],
	remoteServers: [],
	hasData: true,
	members: [],
};
const from: Side = {
	...side,
	isConsul: true,
	node: "old-1",
	servers: [server("old-1", true), server("old-2"), server("old-3")],
};
const to: Side = {
	...side,
	isConsul: false,
	node: "new-1",
	servers: [server("new-1", true), server("new-2"), server("new-3")],
};
const app = { Name: "app" } as Side["clients"][number];
const codes = (
	changed: { readonly from?: Partial<Side>; readonly to?: Partial<Side> },
	leftOut: readonly [string, number][] = [],
) =>
	findObstacles({ ...from, ...changed.from }, { ...to, ...changed.to }, new Map(leftOut)).map(({ code, severity }) =>
		severity === "critical" ? code : `${code}?`,
	);

describe("obstacles of a move", () => {
	it.each([
		[{}, []],
		[{ to: { datacenter: "dc2" } }, ["DATACENTER_DIFFERENT"]],
		[{ to: { gossipKey: undefined } }, ["GOSSIP_KEY_DIFFERENT"]],
		[{ from: { hasOneKey: false } }, ["GOSSIP_KEYS_IN_CHANGE"]],
		[{ from: { usesTls: true } }, ["TLS_MISSING"]],
		[{ to: { usesTls: true } }, ["TLS_NEW?"]],
		[{ from: { hasData: false } }, ["SIDES_SWAPPED"]],
		[{ from: { members: ["app", "old-1"] }, to: { members: ["App", "new-1"] } }, ["AGENTS_USE_BOTH"]],
		[{ to: { remoteServers: [app] } }, ["AGENTS_USE_BOTH"]],
		[{ from: { hasData: false }, to: { hasData: false } }, []],
		[{ from: { hasAcls: true } }, ["ACCESS_CONTROL_DIFFERENT"]],
		[{ from: { isLeader: false } }, ["OLD_LEADER_NEEDED"]],
		[{ from: { leavesWhenStopped: true } }, ["SERVERS_LEAVE"]],
		[{ from: { isOnEtcd: true } }, ["OLD_STATE_IN_ETCD"]],
		[{ to: { isOnEtcd: true } }, []],
		[{ from: { clients: [app] }, to: { refusesAgents: true } }, ["NEW_SERVER_ALONE"]],
		[{ from: { remoteServers: [app] }, to: { refusesAgents: true } }, ["NEW_SERVER_ALONE"]],
		[{ to: { refusesAgents: true } }, []],
		[{ from: { clients: [app] } }, []],
		[{ to: { servers: [server("OLD-2", true), server("b"), server("c")] } }, ["NAMES_TAKEN"]],
		[{ to: { servers: [server("a"), server("b"), server("c")] } }, ["NEW_LEADER_MISSING"]],
		[{ to: { servers: [server("a", true)] } }, ["FEWER_SERVERS?"]],
		[{ from: { servers: [server("old-1", true)] } }, ["ONE_OLD_SERVER"]],
	] as const)("%j: %j", (changed, expected) => {
		expect(codes(changed)).toEqual(expected);
	});

	it("include content that would be lost, but not previous values of keys", () => {
		expect(codes({}, [["Peering", 2]])).toEqual(["CONTENT_LEFT_OUT?"]);
		expect(codes({}, [["kv-revision", 1]])).toEqual([]);
	});
});

it("accepts a single old server once the user has paused its writers, and shows its plan before", () => {
	const single = { ...from, servers: [server("old-1", true)] };
	expect(findObstacles(single, to, new Map(), { areWritesPaused: true })).toEqual([]);
	expect(findObstacles(single, to, new Map(), { isPlan: true })).toMatchObject([{ severity: "warning" }]);
});
