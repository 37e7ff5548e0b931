// Commands that would lose data, grant too much or report a false success if they went ahead.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { runCommandLine } from "../command-line.ts";
import { Failure, runScripted, type Script } from "../testing/scripted-agent.ts";
import { snapshotFile } from "../testing/snapshot-file.ts";

/** Runs a command line against a scripted agent. `~` is a home directory with the file `empty`. */
async function disco(line: string, script: Script = {}, env = {}) {
	const home = scratchDir({ empty: "" });
	const args = line.split(" ").map((word) => word.replace("~", home.path()));
	const command = { run: runCommandLine } as Parameters<typeof runScripted>[0];
	const withoutRoutes = { "GET /v1/catalog/node/disco-external": {}, "GET /v1/catalog/services": {}, ...script };
	return runScripted(command, args, withoutRoutes, { env: { HOME: home.path(), ...env } });
}

test.each([
	["kv delete -cas a", "-modify-index"],
	["kv put a=b", "use a space"],
	["kv put -base64 a %%%", "not base64"],
	["kv put -acquire a b", "-session"],
	["kv put -flags=18446744073709551616 a b", "2^64"],
	["kv import ~/empty", "name of a file"],
	["kv import -format=yaml []", "json or env"],
	["kv undo 1e3", "not an index"],
	["kv mv missing b", "no key"],
	["snapshot save -format=other ~/backup", "only accepts consul"],
	["services deregister -id=a ~/empty", "not both"],
	["services deregister", "nothing to remove"],
	["services register ~/empty", "expected a block"],
	["services register -name=a -port=65536", "-port"],
	["maint -enable -disable", "not both"],
	["maint -service=a", "needs -enable"],
	["operator raft remove-peer -id=a -address=b", "exactly one"],
	["keyring -use=a -remove=b", "exactly one"],
	["keyring -remove=a -local-only", "-local-only"],
	["lock -n=0 a true", "at least 1"],
	["event -name=a -tag=b", "needs -service"],
	["acl token create -description=a", "no permissions"],
	["acl token create -node-identity=a", "NAME:DATACENTER"],
	["acl policy create -name=a -rules=@~/empty", "is empty"],
	["acl set-agent-token other a", "invalid TYPE"],
	["cluster secure -next -back", "cannot be combined"],
	["cluster token create other", "invalid token kind"],
	["cluster token create -consul -node=a server", "only as clients"],
	["cluster token create -consul -node=a -ttl=1h client", "cannot be used with -consul"],
	["cluster rotate routes -key-file=~/missing", "no key file"],
	["login -server -data-dir=~", "secure cluster"],
	["tls ca create -domain=no/name", "must be a name"],
	["tls cert create -server -client", "exactly one"],
	["routes add a.example.com http://user:secret@10.0.0.1", "user or password"],
	["routes add a.example.com http://10.0.0.1 https://10.0.0.2", "same scheme"],
	["routes add a.example.com http://10.0.0.1/path", "has a path"],
	["routes add a.example.com http://10.0.0.1:65536", "is not a target"],
	["routes add a.example.com web allow=lan", "own route"],
	["routes add a.example.com allow lan", "neither a URL"],
	["routes add a.example.com/api web", "without a scheme"],
	["routes ban -for=0s 198.51.100.7", "must be positive"],
	["routes ban -", "no networks"],
	["routes unban 198.51.100.7", "no ban exists"],
	["routes release a.example.com", "not reserved"],
	["routes adopt a.example.com", "no balancer has found"],
	["routes move a.example.com b", "can be moved"],
	["acl policy update -name=a -rules=@~/empty", "is empty"],
	["acl policy delete", "no policy given"],
	["acl token create -service-identity=a:b:c", "-service-identity"],
	["acl token create -var=name:a", "needs -templated-policy"],
	["acl role create -name=a", "no permissions"],
	["cluster token create datacenter", "new datacenter is missing"],
	["cluster token create -auto-encrypt client", "only for Consul agents"],
	["cluster token create -consul client", "-node=NAME"],
	["cluster token create -consul -node=a -config-dir=b client", "not an absolute path"],
	["connect -service=a -listen=127.0.0.1:0", "followed by exactly one"],
	["deploy -H=unix://~/a -token=a", "needs -http-addr"],
	["deploy -http-addr=unix://~/agent -H=unix://~/a -H=unix://~/b", "several -H"],
	["deploy -H=unix://~/a -p=", "must not be empty"],
	["deploy -H=unix://~/a -f=-", "standard input"],
	["deploy -H=unix://~/a -timeout=0s", "must be positive"],
	["kv import A=b", "-format env"],
	["keyring -list -relay-factor=6", "-relay-factor"],
	["maint -disable -reason=a", "needs -enable"],
	["maint -node=a", "needs -enable"],
	["operator autopilot set-config -min-quorum=-1", "must not be negative"],
	["routes add tcp://:5432 tcp://10.0.0.1:5432 compress=true", "does not work with tcp"],
	["routes options set a allow=nobody", "allow"],
	["routes options set Default allow=lan", "lowercase"],
	["routes options delete a", "no option set"],
	["services register -name=a ~/empty", "either options"],
	["snapshot save -append-filename=other ~/backup", "-append-filename"],
	["tls ca create -domain=../a -additional-name-constraint=b", "-domain"],
	["tls cert create -client -node=a", "only be used with -server"],
	["tls cert create -client -days=0", "-days"],
	["tls cert create -client -additional-ipaddress=a", "not an IP address"],
	["tls cert create -client -ca=~/empty -key=~/empty", "does not contain a CA"],
])("disco %s is refused before it writes", async (line, reason) => {
	expect(await disco(line)).toMatchObject({ result: 1, stderr: expect.stringContaining(reason), writes: [] });
});

const twoIds = (field: string) => [{ [field]: "ab1" }, { [field]: "ab2" }];
const trustedProxy = { Balancers: [{ TrustedProxies: ["198.51.100.0/24"], Bans: true }], Silent: [] };
const pair = (Key: string) => ({ Key, Value: btoa("old"), Flags: 0, ModifyIndex: 7 });

const ownedBy = (Service: string, Address: string) => {
	const Key = `disco/routes/state/owners/${Address.replace("http://", "")}`;
	return {
		"GET /v1/kv/disco/routes/state/owners/": [{ ...pair(Key), Value: btoa(JSON.stringify({ Service, Address })) }],
	};
};
const givenDomain = { "GET /v1/disco/domains": [{ Name: "a.example.com", Service: "web", State: "ok" }] };

test("disco routes add accepts a name below .internal that is not one of disco's", async () => {
	const script = { ...ownedBy("web", "app.example.com"), "PUT /v1/txn": { Results: [] } };
	expect(await disco("routes add a.example.com http://nas.internal", script)).toMatchObject({ result: 0 });
});

test.each([400, 403])("disco routes add adds an ordinary route if listing the domains gives %i", async (status) => {
	const script = { "GET /v1/disco/domains": new Failure(status), "PUT /v1/txn": { Results: [] } };
	expect(await disco("routes add a.example.com http://10.0.0.1", script)).toMatchObject({ result: 0 });
});

test.each<[string, Script, string]>([
	["routes add a.example.com http://web.internal", ownedBy("web", "app.example.com"), "routes add a.example.com web"],
	["routes add a.example.com api.internal:80", ownedBy("web", "http://api.internal"), "routes add a.example.com web"],
	["routes add a.example.com/x http://10.0.0.1", givenDomain, "a domain of the service web"],
	["acl token delete -accessor-id=ab", { "GET /v1/acl/tokens": twoIds("AccessorID") }, "more than one"],
	["acl token delete -accessor-id=cd", { "GET /v1/acl/tokens": twoIds("AccessorID") }, "no token"],
	["acl policy delete -id=ab", { "GET /v1/acl/policies": twoIds("ID") }, "more than one"],
	["routes ban 198.51.100.7", { "GET /v1/disco/requests": trustedProxy }, "trusted proxy"],
	["routes ban 198.51.100.7", { "GET /v1/disco/requests": new Failure(403, "denied") }, "denied"],
])("disco %s is refused because of what it has read", async (line, script, reason) => {
	expect(await disco(line, script)).toMatchObject({ result: 1, stderr: expect.stringContaining(reason), writes: [] });
});

const conflict = new Failure(409, JSON.stringify({ Errors: [{ OpIndex: 0, What: "it has changed" }] }));
const twoKeys = '[{"key":"a","value":""},{"key":"b","value":""}]';

test.each<[string, Script]>([
	["kv put -cas -modify-index=1 a b", { "PUT /v1/kv/a": false }],
	["kv delete -cas -modify-index=1 a", { "DELETE /v1/kv/a": false }],
	["kv mv a b", { "GET /v1/kv/a": [pair("a")], "PUT /v1/txn": conflict }],
	[`kv import ${twoKeys}`, { "PUT /v1/disco/kv-import/": new Failure(403) }],
	['kv import [{"key":"a","value":""}]', { "PUT /v1/kv/a": new Failure(403) }],
	["kv undo 7", { "PUT /v1/disco/kv-undo": new Failure(409) }],
	["services deregister -id=a", { "PUT /v1/agent/service/deregister/a": new Failure(403) }],
	["maint -enable -service=a", { "PUT /v1/agent/service/maintenance/a": new Failure(403) }],
	["routes add a.example.com http://10.0.0.1", { "PUT /v1/txn": conflict }],
	["routes add a.example.com web", { "PUT /v1/disco/domains/a.example.com": new Failure(409) }],
	["routes add a.example.com web", { "PUT /v1/disco/domains/a.example.com": new Failure(404) }],
])("disco %s reports no success if the agent refuses the write", async (line, script) => {
	const { result, stdout, writes } = await disco(line, script);
	expect({ result, stdout }).toEqual({ result: 1, stdout: "" });
	expect(Object.keys(script)).toContain(writes.at(-1)?.replace(/\?.*/, ""));
});

test("disco kv edit keeps the user's text if someone else has changed the key", async () => {
	const script = { "GET /v1/kv/a": [pair("a")], "PUT /v1/kv/a": false };
	const { result, writes, stderr } = await disco("kv edit a", script, { EDITOR: "echo new >" });
	const [, saved = ""] = /saved in (.*)/.exec(stderr) ?? [];

	expect([result, readFileSync(saved, "utf8")]).toEqual([1, "new\n"]);
	expect(writes).toEqual([expect.stringContaining("cas=7")]);
	rmSync(dirname(saved), { recursive: true });
	expect(await disco("kv edit a", script, { EDITOR: "false" })).toMatchObject({ result: 1, writes: [] });
});

test.each([
	["checksum", (tar: string) => tar.replace("GOOD", "EVIL")],
	["is missing", (tar: string) => tar.replace("SHA256SUMS", "SHA256SUMX")],
])("a damaged snapshot is not restored: %s", async (reason, damage) => {
	const file = scratchDir().path("backup");
	const tar = gunzipSync(snapshotFile(1, Buffer.from("GOOD"))).toString("latin1");
	writeFileSync(file, gzipSync(Buffer.from(damage(tar), "latin1")));

	expect(await disco(`snapshot restore ${file}`)).toMatchObject({
		result: 1,
		stderr: expect.stringContaining(reason),
		writes: [],
	});
});
