import { describe, expect, it } from "vitest";
import { type Client, HttpStatusError } from "../../../client/index.ts";
import type { DiscoError } from "../../../lib/errors.ts";
import type { CommandIo } from "../../command.ts";
import { guardQuorum } from "./quorum-guard.ts";

interface Setup {
	readonly mayBeRemote?: boolean;
	readonly force?: boolean;
	readonly env?: object;
	readonly tags?: object;
	/** Changes the list of gossip members. */
	readonly members?: (servers: object[]) => object[];
	readonly leader?: () => Promise<string>;
	/** The status with which the list of servers is refused. */
	readonly status?: number;
	readonly isTarget?: Parameters<typeof guardQuorum>[1];
}

/**
 * Removes s0 from the servers s0, s1 and so on. `a` is alive, `f` has failed, and `n` is alive but does not vote.
 * Returns the error's code and message, or else the warning.
 */
async function remove(states: string, setup: Setup = {}): Promise<string> {
	const { leader = async () => "10.0.0.1:8300", members: change = (list) => list, status, force } = setup;
	const Servers = [...states].map((state, at) => ({
		ID: `id${at}`,
		Name: `s${at}`,
		Node: `s${at}`,
		Address: `10.0.0.${at}:8300`,
		Voter: state !== "n",
		SerfStatus: state === "f" ? "failed" : "alive",
	}));
	const members = Servers.map(({ ID, Name, SerfStatus }) => ({
		Name,
		Addr: "10.0.1.1",
		Status: SerfStatus === "alive" ? 1 : 4,
		Tags: { id: ID, role: "consul", port: "8300", ...setup.tags },
	}));

	async function readServers({ stale = false, timeoutMs = 0 }) {
		if (status !== undefined || timeoutMs === 0) throw new HttpStatusError(status ?? 504, "", "refused");
		// A stale list may lack a server, but it is the only one that is available without a leader.
		if (stale !== (setup.leader !== undefined)) throw new HttpStatusError(500, "", "wrong consistency");
		return { Servers };
	}
	const self = async () => ({ Config: { NodeID: "id1" }, DebugConfig: { DataDir: "/srv/disco" } });
	const client: unknown = {
		agent: { members: async () => (setup.mayBeRemote ? [] : change(members)), self },
		status: { leader },
		operator: { raftConfiguration: readServers, autopilotHealth: readServers },
	};

	let warning = "";
	const io: unknown = { env: setup.env ?? {}, stderr: (text: string) => (warning += text) };
	const options = { io: io as CommandIo, force, ...(setup.mayBeRemote && { mayBeRemote: true }) };
	return guardQuorum(client as Client, setup.isTarget ?? (({ name }) => name === "s0"), options).then(
		() => warning,
		({ code, message }: DiscoError) => `${code} ${message}`,
	);
}

const silent = /^$/;
const endangered = /^QUORUM_ENDANGERED/;

describe.each([{}, { mayBeRemote: true }])("with %j", (setup) => {
	it.each([
		["a", silent],
		["aa", silent],
		["aaaa", silent],
		["naaa", silent],
		["aaa", /^Warning: 2 servers/],
		["faa", /^Warning: 2 servers/],
		["aaf", /^QUORUM_ENDANGERED.* 1 of 2 .*Restart s2 or/],
		["aafn", endangered],
		["aaaff", /^QUORUM_ENDANGERED.* 2 of 4 .*Restart s3, s4 or/],
		["af", /^NO_LEADER/],
		["fa", /^NO_LEADER.*run disco cluster recover on /s],
		["fafn", /^NO_LEADER.*\/srv\/disco\/raft\/peers.json/s],
	])("removing the first server of %s gives %s", async (states, expected) => {
		expect(await remove(states, setup)).toMatch(expected);
	});

	it.each([
		[403, /^QUORUM_UNKNOWN.*operator:read/],
		[500, /^QUORUM_UNKNOWN.*Try again/],
	])("refuses if the list of servers gets status %i", async (status, expected) => {
		expect(await remove("aaaa", { ...setup, status })).toMatch(expected);
	});
});

const clientAgent = { Name: "s0", Addr: "10.0.1.2", Status: 4, Tags: { id: "client", role: "node" } };
const noLeader = () => Promise.reject(new HttpStatusError(500, "", "no leader"));

it.each<[string, Setup, RegExp]>([
	["-force is given", { force: true, status: 500 }, silent],
	["-force=false is given", { force: false }, endangered],
	["Consul's mode is on", { env: { DISCO_COMPAT: "1" }, status: 500 }, silent],
	["the agent is unknown", { isTarget: () => false }, silent],
	[
		"a client is removed while no server responds",
		{ members: (all) => [clientAgent, ...all.slice(1)], status: 500 },
		silent,
	],
	[
		"a client is removed by its ID",
		{ members: () => [clientAgent], isTarget: ({ id }) => id === "client", status: 500 },
		silent,
	],
	["a client has the server's name", { members: (all) => [clientAgent, ...all] }, endangered],
	[
		"only the Raft configuration has the address",
		{ isTarget: ({ address }) => address === "10.0.0.0:8300" },
		endangered,
	],
	["there is no leader", { leader: async () => "" }, endangered],
	["the leader is unknown", { leader: noLeader }, endangered],
])("when %s, a removal that would cost the quorum", async (_, setup, expected) => {
	expect(await remove("aaf", setup)).toMatch(expected);
});

it.each([
	["aaf", silent],
	["faf", silent],
	["aff", /^Warning: no other server/],
])("with etcd, removing the first server of %s gives %s", async (states, expected) => {
	expect(await remove(states, { tags: { disco_engine: "etcd" } })).toMatch(expected);
});
