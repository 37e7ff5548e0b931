import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { eventually } from "../../test/support/programs.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { runCommandLine } from "../command-line.ts";

const root = { token: "root" };
const anonymousId = "00000000-0000-0000-0000-000000000002";
const readAgent = 'agent_prefix "" { policy = "read" }';

/** Starts an agent with ACLs that has keys, an event, and the service `web`, which is in maintenance. */
async function openCluster(defaultPolicy = "deny") {
	const acl = `acl { enabled = true, default_policy = "${defaultPolicy}", tokens { initial_management = "root", agent = "root" } }`;
	const { address, direct } = await startEmbeddedAgent({}, { args: [`-hcl=${acl}`] });
	const home = scratchDir().path();

	await eventually("the management token", () => direct.kv.put("app/a", "1", root));
	for (const key of ["app/secret/b", "disco/routes/options/home"]) await direct.kv.put(key, "", root);
	await direct.event.fire("deploy", root);
	await direct.agent.registerService({ Name: "web", Port: 80 }, root);
	await direct.agent.serviceMaintenance("web", true, root);
	await eventually("the maintenance", async () => (await direct.health.checks("web", root)).value.length > 0);

	let policyCount = 0;
	async function createPolicy(Rules: string) {
		const { ID } = await direct.acl.createPolicy({ Name: `policy-${policyCount++}`, Rules }, root);
		return { Policies: [{ ID }] };
	}

	function start(line: string, token = "", env = {}) {
		const output = { stdout: "", stderr: "" };
		const print = (stream: keyof typeof output) => (text: string | Uint8Array) => {
			output[stream] += Buffer.from(text).toString();
		};
		const exited = runCommandLine(line.split(" "), {
			stdout: print("stdout"),
			stderr: print("stderr"),
			stdin: async () => Buffer.alloc(0),
			env: { PATH: process.env["PATH"], HOME: home, CONSUL_HTTP_ADDR: address, CONSUL_HTTP_TOKEN: token, ...env },
		});
		return exited.then((code) => ({ code, ...output }));
	}

	return {
		direct,
		disco: start,
		tokenWith: async (rules: string) => (await direct.acl.createToken(await createPolicy(rules), root)).SecretID,
		allowAnonymous: async (rules: string) => direct.acl.updateToken(anonymousId, await createPolicy(rules), root),
	};
}

const denial = (permission: string) => ({ code: 1, stdout: "", stderr: expect.stringContaining(`'${permission}'`) });

const lists = [
	["kv export", "key:read"],
	["kv get -recurse", "key:read"],
	["kv get -keys -format=json app/", "key:read"],
	["kv search app", "key:read"],
	["kv diff app/ other/", "key:read"],
	["kv cp -recurse app/ other/", "key:read"],
	["catalog services", "service:read"],
	["catalog services -node=n1", "node:read"],
	["catalog nodes", "node:read"],
	["catalog nodes -service=web", "service:read"],
	["services", "service:read"],
	["services -format=json web", "service:read"],
	["services list", "service:read"],
	["members", "node:read"],
	["maint", "service:read"],
	["routes options list", "key:read"],
	["watch -type=keyprefix -prefix=app/", "key:read"],
	["watch -type=services", "service:read"],
	["watch -type=nodes", "node:read"],
	["watch -type=service -service=web", "service:read"],
	["watch -type=service -service=web true", "service:read"],
	["watch -type=checks -state=critical", "service:read"],
	["watch -type=checks -service=web", "service:read"],
	["watch -type=event", "event:read"],
] as const;

it("fails and names the permission if ACLs have emptied a list, with or without a token", async () => {
	const { disco, tokenWith, allowAnonymous } = await openCluster();
	await allowAnonymous(readAgent);

	for (const token of ["", "anonymous", await tokenWith(readAgent)])
		for (const [line, permission] of lists) expect(await disco(line, token), line).toEqual(denial(permission));

	expect(await disco("trace web", await tokenWith('service "web" { policy = "read" }'))).toEqual(denial("node:read"));
	expect(await disco("kv export", "", { DISCO_COMPAT: "1" })).toEqual({ code: 0, stdout: "[]\n", stderr: "" });
});

it("accepts a list that is really empty", async () => {
	const { direct, disco, tokenWith, allowAnonymous } = await openCluster();
	await direct.agent.serviceMaintenance("web", false, root);
	await direct.kv.delete("disco/", { ...root, recurse: true });

	const lines = [
		"kv export none/",
		"kv get -recurse none",
		"kv get -keys none/",
		"catalog nodes -service=none",
		"maint",
		"routes options list",
		"watch -type=service -service=none",
		"watch -type=checks -state=warning",
		"watch -type=event -name=none",
	];

	// The agent tells a caller with a token that nothing was hidden, so this token needs no permission for the lists.
	const narrow = await tokenWith(readAgent);
	const prefixes = [
		["key", "none/"],
		["key", "disco/"],
		["service", ""],
		["node", ""],
		["event", ""],
		["agent", ""],
	];
	await allowAnonymous(prefixes.map(([kind, name]) => `${kind}_prefix "${name}" { policy = "read" }`).join("\n"));

	for (const token of ["", narrow])
		for (const line of lines) expect(await disco(line, token), line).toMatchObject({ code: 0 });
});

it.each(["deny", "allow"])("does not export, compare or move a part of the keys (default: %s)", async (policy) => {
	const { direct, disco, tokenWith } = await openCluster(policy);
	const token = await tokenWith('key_prefix "" { policy = "write" }\nkey_prefix "app/secret/" { policy = "deny" }');

	for (const line of ["kv export", "kv export app/secret", "kv diff app/ app/", "kv mv -recurse app/ new/"])
		expect(await disco(line, token), line).toEqual(denial("key:read"));
	expect((await direct.kv.keys("new/", root)).value).toEqual([]);

	expect(await disco("kv export disco/", token)).toMatchObject({ code: 0, stderr: "" });
	expect(await disco("kv get -recurse app/", token)).toEqual({
		code: 0,
		stdout: "app/a:1\n",
		stderr: expect.stringContaining("hides some keys"),
	});
});

it("exports without a token only what anonymous callers may read completely", async () => {
	const { disco, allowAnonymous } = await openCluster();
	await allowAnonymous(
		'key_prefix "app/" { policy = "read" }\nkey_prefix "app/secret/" { policy = "deny" }\nkey_prefix "disco/" { policy = "read" }',
	);

	for (const line of ["kv export", "kv export app/secret"]) expect(await disco(line), line).toEqual(denial("key:read"));
	expect(await disco("kv export disco")).toMatchObject({ code: 0, stdout: expect.stringContaining("options/home") });
});

it.each(["deny", "allow"])("notices a deny rule below the prefix without a token (default: %s)", async (policy) => {
	const { disco, allowAnonymous } = await openCluster(policy);
	await allowAnonymous('key_prefix "" { policy = "write" }\nkey_prefix "app/secret/" { policy = "deny" }');

	for (const line of ["kv export", "kv export app/", "kv diff app/ app/", "kv mv -recurse app/ new/"])
		expect(await disco(line), line).toEqual(denial("key:read"));
	expect(await disco("kv export disco/")).toMatchObject({ code: 0, stderr: "" });
	expect(await disco("kv export app/", "", { DISCO_COMPAT: "1" })).toMatchObject({ code: 0, stderr: "" });
});

it("exports a readable directory without a token and a final slash, although all else is denied", async () => {
	const { disco, allowAnonymous } = await openCluster();
	await allowAnonymous('key_prefix "" { policy = "deny" }\nkey_prefix "app/" { policy = "read" }');
	expect(await disco("kv export app")).toMatchObject({ code: 0, stderr: "" });
});

it("tells a watch's command that the last entry is gone, although the token may read only that one", async () => {
	const { direct, disco, tokenWith } = await openCluster();
	const token = await tokenWith('key "app/secret/b" { policy = "read" }');
	const results = scratchDir().path("results");

	// The handler fails on the empty list, which ends the watch.
	const watching = disco(`watch -type=keyprefix -prefix=app/secret/ tee -a ${results} | grep -q Key`, token);
	await eventually("the first result", () => readFileSync(results, "utf8").includes("app/secret/b"));
	await direct.kv.delete("app/secret/b", root);

	await watching;
	expect(readFileSync(results, "utf8")).toMatch(/null\n$/);
});
