import { expect, it } from "vitest";
import { type Client, HttpStatusError } from "../../../client/index.ts";
import { FakeClock } from "../../../lib/env/testing/fake-clock.ts";
import { routeKeys } from "../../../protocol/routes/index.ts";
import { Failure, runScripted, type Script } from "../../testing/scripted-agent.ts";
import { remove, removeAgent } from "./remove.ts";

const denied = new Failure(403, "denied");
const agents = "GET /v1/disco/cluster/agents";
const owners = `GET /v1/kv/${routeKeys.owners}`;
const keyring = "GET /v1/operator/keyring";

const member = (Name: string, Status = 1, role = "node") => ({
	Name,
	Addr: "10.0.0.1",
	Status,
	Tags: { id: Name, role, port: "8300", build: "1.14.4:0.8.0:disco" },
});
const loginToken = (node: string) => ({
	AccessorID: `login-${node}`,
	Description: `Management token of server ${node}`,
});
const joinToken = (ID: string, UsesLeft: number, year = 2999) => ({ ID, UsesLeft, Expires: `${year}-01-01T00:00:00Z` });

function pinned(Project: string | undefined, Node: string) {
	const owner = {
		Service: "db",
		Address: "tcp://db.internal:5432",
		Project,
		Primary: { Node, Name: "db-1" },
		Standbys: ["db-1@m3"],
	};
	const Key = `${routeKeys.owners}db.internal${Project === undefined ? "" : `@${Project}`}:5432`;
	return { Key, Value: btoa(JSON.stringify(owner)), ModifyIndex: 7, Flags: 0 };
}

const cluster: Script = {
	"GET /v1/agent/self": { Config: { NodeName: "m1", Datacenter: "dc1" } },
	"GET /v1/agent/members": [member("m1"), member("m2")],
	"GET /v1/status/leader": "10.0.0.1:8300",
	"GET /v1/operator/raft/configuration": { Servers: [] },
	"GET /v1/catalog/datacenters": ["dc1"],
	"PUT /v1/disco/cluster/gossip-key": { Reference: "new" },
	"GET /v1/health/service/db": [],
	[keyring]: [],
	[agents]: [
		{ Node: "m1", Kind: "server", JoinToken: "other" },
		{ Node: "m2", Kind: "client", JoinToken: "used" },
	],
	"GET /v1/disco/cluster/join-tokens": [joinToken("other", 1), joinToken("used", 0)],
	"GET /v1/acl/tokens": [loginToken("m1")],
	"GET /v1/acl/token/self": loginToken("m1"),
};

const run = (line: string, script: Script = {}) => runScripted(remove, line.split(" "), { ...cluster, ...script });

const removal = "DELETE /v1/disco/cluster/agent/m2";
const linkRemoval = `DELETE /v1/kv/${routeKeys.links}m2`;
const leave = "PUT /v1/agent/force-leave/m2";

it("revokes all that the machine has, and replaces the gossip key before the machine could rejoin", async () => {
	const { result, writes, stderr } = await run("m2", {
		[owners]: [pinned("blog", "m1"), pinned("shop", "m2")],
		"GET /v1/acl/tokens": [loginToken("m1"), loginToken("m2")],
	});

	expect(writes).toEqual([
		removal,
		linkRemoval,
		"PUT /v1/disco/cluster/gossip-key",
		"POST /v1/operator/keyring",
		"PUT /v1/operator/keyring",
		`${leave}?prune`,
		`PUT /v1/kv/${routeKeys.owners}db.internal@shop:5432?cas=7`,
		"DELETE /v1/acl/token/login-m2",
	]);
	expect([result, stderr]).toEqual([0, expect.stringMatching(/^[^\n]*routes move -project=shop tcp:[^\n]*\n$/)]);
});

it("-keep-gossip-key leaves the key alone", async () => {
	const writes = [removal, linkRemoval, `${leave}?prune`];
	expect(await run("-keep-gossip-key m2")).toMatchObject({ result: 0, writes, stdout: "Removed: m2\n", stderr: "" });
});

it("removes only the servers of the chosen datacenter from the WAN pool", async () => {
	const wanMembers = ["a.dc1", "b.dc2", "c.dc2", "d.olddc2"].map((name) => member(name));
	const { writes } = await run("-keep-gossip-key *.dc2", { "GET /v1/agent/members?wan=1": wanMembers });
	expect(writes.slice(2)).toEqual(["b", "c"].map((name) => `PUT /v1/agent/force-leave/${name}.dc2?prune&wan`));
});

const endangered = {
	"GET /v1/agent/members": [member("m1", 1, "consul"), member("m2", 1, "consul"), member("m3", 4, "consul")],
	"GET /v1/operator/raft/configuration": { Servers: ["m3", "m2", "m1"].map((ID) => ({ ID, Node: ID, Voter: true })) },
};

it.each([
	["m1", "AGENT_SELF", {}, []],
	["-force m1", "AGENT_SELF", {}, []],
	["m2 m3", "ARGUMENT_INVALID", {}, []],
	["m2", "QUORUM_ENDANGERED", endangered, []],
	["-force m2", "HTTP_STATUS", { ...endangered, [removal]: denied }, [removal]],
	["-keep-gossip-key m2", "HTTP_STATUS", { [leave]: denied }, [removal, linkRemoval, `${leave}?prune`]],
])("%s stops with %s", async (line, result, script, writes) => {
	expect(await run(line, script)).toMatchObject({ result, writes, stdout: "" });
});

const joinTokens = (...list: object[]) => ({ "GET /v1/disco/cluster/join-tokens": list });
const oldMember = { ...member("m3"), Tags: {} };

it.each<[string, Script, RegExp]>([
	["has never joined", { [leave]: new Failure(400, "No node found") }, /^$/],
	["keeps its link's certificate", { [linkRemoval]: denied }, /disco kv delete disco\S+m2/],
	["keeps its names", { [owners]: denied }, /denied.*routes move/],
	["had a name without a project", { [owners]: [pinned("-", "m2")] }, /routes move tcp:/],
	["had a name that all projects share", { [owners]: [pinned(undefined, "m2")] }, /routes move tcp:/],
	["still knows the gossip key", { [keyring]: {} }, /not replaced.*rotate gossip/],
	["may know the new key", { "GET /v1/agent/members": [member("m2"), oldMember] }, /by gossip.*rotate gossip/],
	["may keep its token", { "GET /v1/acl/tokens": denied }, /server m2.*denied/],
	[
		"has the token that the user is logged in with",
		{ "GET /v1/acl/tokens": [loginToken("m2")], "GET /v1/acl/token/self": loginToken("m2") },
		/logged in/,
	],
	["has the CA's key", { [agents]: [{ Node: "m1" }, { Node: "m2", Kind: "server" }] }, /rotate ca -now/],
	["has a join token for 1 agent", joinTokens(joinToken("used", 1)), /1 more agent\..*revoke used/],
	["has a join token for 2 agents", joinTokens(joinToken("used", 2)), /2 more agents.*revoke used/],
	["has an expired join token", joinTokens(joinToken("used", 1, 2000)), /^$/],
])("finishes with the right warning if the machine %s", async (_, script, warning) => {
	const { result, stderr, writes } = await run("m2", script);
	expect([result, stderr]).toEqual([0, expect.stringMatching(warning)]);
	expect(writes.join()).not.toContain("acl/token");
});

it.each([
	[[500, 500, 500], 4, "removed"],
	[[500, 500, 500, 500], 4, 500],
	[[403], 1, 403],
])("after the statuses %j, it has asked %i times, with pauses", async (statuses, count, outcome) => {
	const clock = new FakeClock();
	const timesMs: number[] = [];
	async function request() {
		const status = statuses[timesMs.push(clock.monotonicMs()) - 1];
		if (status !== undefined) throw new HttpStatusError(status, "", "failed");
	}

	const result = removeAgent({ membership: { removeAgent: request } } as unknown as Client, "m2", clock).then(
		() => "removed",
		({ status }: HttpStatusError) => status,
	);
	await clock.advanceAsync(10_000);
	expect([await result, timesMs]).toEqual([outcome, [0, 500, 1_000, 1_500].slice(0, count)]);
});
