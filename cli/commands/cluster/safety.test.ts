import { dirname } from "node:path";
import { expect, it } from "vitest";
import { loginTokenDescription, readIdentity } from "../../../agent/enrollment/identity/index.ts";
import { ownedAddress, placeName } from "../../../balancer/routes/ownership.ts";
import { ownerKey } from "../../../balancer/sources/owner-records.ts";
import { profilePath, readProfile } from "../../../client/profile.ts";
import { routeKeys } from "../../../protocol/routes/keys.ts";
import { openTerminal, refusal, success } from "../../testing/terminal.ts";
import { writeProfile } from "../profile.ts";

const init = "cluster init -prepare -node=s1 -bind=127.0.0.1 -data-dir=~/data";

it("init saves the management token privately, keeps it out of logs, and never replaces an identity", async () => {
	const { disco, home, env } = await openTerminal();

	const { output } = await disco(init);
	const identity = readIdentity(home.path("data"));
	expect([profilePath(env), dirname(profilePath(env))].map(home.isPrivate)).toEqual([true, true]);
	expect(output).not.toContain(identity?.founding?.managementToken ?? "");

	await disco("snapshot save ~/backup");
	for (const line of [init, `${init} -restore=~/backup`]) expect(await disco(line)).toEqual(success);
	expect(readIdentity(home.path("data"))).toEqual(identity);
	expect(home.list("data")).not.toContain("raft");
});

it("init refuses the data of another server", async () => {
	const { disco, home } = await openTerminal();
	home.write("data/raft/log", "");

	expect(await disco(init)).toEqual(refusal("contains the data of a server"));
});

it("a restore refuses the identity of another cluster", async () => {
	const { disco } = await openTerminal();
	await disco(init);
	await disco("snapshot save ~/backup");

	const line = `${init}2 -restore=~/backup -restore-identity=~/data/cluster/identity.json`;
	expect(await disco(line)).toEqual(refusal("does not belong to the cluster"));
});

it("login does not replace another token", async () => {
	const { disco, env, address } = await openTerminal();
	await disco(`${init} -no-profile`);
	await writeProfile(env, { address, token: "only-copy" });

	expect(await disco("login -server -data-dir=~/data")).toEqual(refusal("will not be overwritten"));
	expect(readProfile(env)?.token).toBe("only-copy");
});

it("login leaves no proof behind", async () => {
	const { disco, home } = await openTerminal({ "PUT /v1/disco/cluster/login": { SecretID: "new" } });
	await disco(`${init} -no-profile`);
	const files = () => [home.list("data"), home.list("data/cluster")];
	const before = files();

	expect(await disco("login -server -data-dir=~/data")).toEqual(success);
	expect(files()).toEqual(before);
});

it.each([
	["restores the previous token if the cluster rejects the new one", 409, /^previous$/],
	["keeps the new token if the outcome is unknown", 500, /^[\da-f-]{36}$/],
])("secure %s", async (_, status, token) => {
	const { disco, env, address, writes } = await openTerminal({ "PUT /v1/disco/cluster/secure": status });
	await writeProfile(env, { address, token: "previous" });

	await disco("cluster secure");
	expect(writes).toEqual(["PUT /v1/disco/cluster/secure"]);
	expect(readProfile(env)?.token).toMatch(token);
});

it("secure does not enforce access control unless it knows which requests would be denied", async () => {
	const { disco, writes } = await openTerminal({ "GET /v1/disco/cluster/stage": { Stage: "counted", Agents: [] } });

	expect(await disco("cluster secure -next")).toEqual(refusal("ACL"));
	expect(writes).toEqual([]);
});

it("remove refuses the agent that it talks to", async () => {
	const { disco, writes } = await openTerminal();

	expect(await disco("cluster remove n1")).toEqual(refusal("on another machine"));
	expect(writes).toEqual([]);
});

it.each([
	["mine", ["DELETE /v1/acl/token/theirs"]],
	["theirs", []],
])("remove revokes a machine's credentials, except the token in use (%s)", async (inUse, deletions) => {
	const { disco, writes } = await openTerminal({
		"DELETE /v1/disco/cluster/agent/m2": 200,
		"GET /v1/disco/cluster/agents": [],
		"GET /v1/disco/cluster/join-tokens": [],
		"PUT /v1/disco/cluster/gossip-key": { Reference: "new" },
		"GET /v1/operator/keyring": [{ NumNodes: 1, Keys: { old: 1, new: 1 }, PrimaryKeys: { new: 1 } }],
		"POST /v1/operator/keyring": 200,
		"PUT /v1/operator/keyring": 200,
		"DELETE /v1/operator/keyring": 200,
		"GET /v1/acl/tokens": [{ AccessorID: "other" }, { AccessorID: "theirs", Description: loginTokenDescription("m2") }],
		"GET /v1/acl/token/self": { AccessorID: inUse },
	});

	expect(await disco("cluster remove m2")).toEqual(success);
	expect(writes).toEqual([
		"DELETE /v1/disco/cluster/agent/m2",
		`DELETE /v1/kv/${routeKeys.links}m2`,
		"PUT /v1/disco/cluster/gossip-key",
		...["POST", "PUT", "DELETE"].map((method) => `${method} /v1/operator/keyring`),
		"PUT /v1/agent/force-leave/m2",
		...deletions,
	]);
});

it("remove warns that the machine's internal names do not move to a standby", async () => {
	const { disco, direct } = await openTerminal({
		"DELETE /v1/disco/cluster/agent/m2": 200,
		"GET /v1/disco/cluster/agents": [],
		"GET /v1/disco/cluster/join-tokens": [],
		"GET /v1/acl/tokens": [],
	});
	const Primary = { Node: "m2", Name: "db-1", IsContainer: true };
	const owner = { Service: "db", Address: "tcp://db.internal:5432", Project: "shop", Primary, Standbys: ["db-1@m1"] };
	await direct.kv.put(ownerKey(placeName(ownedAddress(owner))), JSON.stringify(owner));

	const { code, output } = await disco("cluster remove -keep-gossip-key m2");
	expect(code).toBe(0);
	expect(output).toMatch(/no data.*disco routes move -project=shop tcp:\/\/db.internal:5432 INSTANCE/);
});
