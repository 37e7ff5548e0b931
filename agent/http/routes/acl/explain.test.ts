import { afterEach, expect, it } from "vitest";
import { withoutPause } from "../../../../lib/async/steps.ts";
import { write } from "../../../datacenter/testing/test-server.ts";
import {
	initialManagement,
	policy,
	startAclServer,
	token,
} from "../../../security/authorization/acl/testing/acl-server.ts";
import { guardEndpoints } from "../../../security/authorization/guard/guard-endpoints.ts";
import { createServerPermissions } from "../../../security/authorization/guard/server-permissions.ts";
import { responseFilters } from "../../response-filters.ts";
import { agent, closeAgents } from "../../testing/test-agent.ts";

afterEach(closeAgents);

const management = { ...write, token: initialManagement };

/**
 * Starts an agent with three keys and a token that may read `app/`. Returns a function that explains this token's
 * requests.
 */
async function start() {
	const { endpoints: own, acl, store, clock } = await startAclServer();
	const rules = 'key_prefix "app/" { policy = "read" }\nkey "app/secret" { policy = "deny" }';
	await acl.setPolicy(policy("web", { rules }), management);

	const web = await acl.setToken(token({ policies: [{ name: "web" }] }), true, management);
	for (const key of ["app/a", "app/b", "app/secret"]) {
		await own.kv.write({ operation: "set", key, value: new Uint8Array(), flags: 0n }, management);
	}

	const parts = { datacenter: "dc1", clock, defaultPolicy: "deny", hash: String } as const;
	const permissions = createServerPermissions({ ...parts, tables: () => store.acl });
	const guard = { datacenter: "dc1", permissions, state: store, filters: responseFilters, keyListPolicy: false };
	const { base, server } = await agent({}, { permissions, endpoints: guardEndpoints(own, guard) });

	async function explain(question: object, secret = initialManagement) {
		const response = await fetch(`${base}/v1/acl/explain`, {
			method: "POST",
			headers: { "X-Consul-Token": secret },
			body: JSON.stringify(question),
		});
		const text = await response.text();
		return response.status === 200 ? JSON.parse(text) : `${response.status} ${text}`;
	}

	return { explain, web, store, server };
}

it("explains what a request lacks, and writes nothing", async () => {
	const { explain, web, store } = await start();
	const AccessorID = web.accessorId;
	expect(await explain({ AccessorID, Method: "PUT", Path: "/v1/kv/app/a?flags=1" })).toMatchObject({
		Allowed: false,
		Smallest: 'key "app/a" { policy = "write" }',
		Needs: [{ Permission: "key:write", Name: "app/a", Allowed: false, Rule: { Policy: "policy web", Line: 1 } }],
		Token: { AccessorID },
	});

	const allowed = await explain({ Method: "DELETE", Path: "/v1/kv/app/?recurse" });
	expect(allowed).toMatchObject({ Allowed: true, Needs: [{ Permission: "key:write-prefix", Name: "app/" }] });
	expect(withoutPause(store.kvList("app/")).value).toHaveLength(3);

	const registration = { Node: "n9", Address: "a", Service: { Service: "web" } };
	const register = { Method: "PUT", Path: "/v1/catalog/register", Body: JSON.stringify(registration) };
	expect((await explain({ AccessorID, ...register })).Smallest).toBe(
		'service "web" { policy = "write" }\nnode "n9" { policy = "write" }',
	);

	const operations = [{ KV: { Verb: "set", Key: "b" } }, { KV: { Verb: "get", Key: "app/a" } }];
	const txn = await explain({ AccessorID, Method: "PUT", Path: "/v1/txn", Body: JSON.stringify(operations) });
	expect(txn).toMatchObject({ Allowed: false, Smallest: 'key "b" { policy = "write" }' });
	expect(await explain({ AccessorID, Method: "PUT", Path: "/v1/agent/leave" })).toMatchObject({
		Needs: [{ Permission: "agent:write", Name: "n1", Allowed: false }],
	});
});

it("explains requests for a client agent, with its node", async () => {
	const { web, server } = await start();
	const { signal } = new AbortController();
	const explain = (token: string, question: object) =>
		server.explain({ node: "n7", token, body: JSON.stringify(question) }, signal);
	const create = { AccessorID: web.accessorId, Method: "PUT", Path: "/v1/session/create" };
	expect(JSON.parse(await explain(initialManagement, create))).toMatchObject({
		Needs: [{ Permission: "session:write", Name: "n7", Allowed: false }],
	});
	await expect(explain(web.secretId, create)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
	const large = { ...create, Body: "a".repeat(4 * 1024 * 1024) };
	await expect(explain(initialManagement, large)).rejects.toMatchObject({ code: "HTTP_TOO_LARGE" });
});

it("counts the entries that a list hides, and names them only for callers that may read tokens", async () => {
	const { explain, web } = await start();
	const list = { Path: "/v1/kv/app/?recurse" };
	const found = { Permission: "key:read", Shown: 2, Hidden: 1 };
	expect(await explain({ AccessorID: web.accessorId, ...list })).toMatchObject({
		Allowed: true,
		Lists: [{ ...found, HiddenNames: ["app/secret"] }],
	});
	expect((await explain(list, web.secretId)).Lists).toEqual([found]);
	expect(await explain({ AccessorID: web.accessorId, ...list }, web.secretId)).toContain("403 Permission denied");
});

it.each([
	[{}, "400 nothing to explain: specify Method and Path, or Permissions"],
	[{ Permissions: [{ Permission: "zap" }] }, '400 "zap" is not a valid permission; expected one such as key:write'],
	[{ Path: "/v1/zap" }, '400 no endpoint matches the path "/v1/zap"'],
	[{ Path: "/v1/kv/a", Method: "POST" }, '400 /v1/kv/ does not support the method "POST"; use GET or PUT or DELETE'],
])("refuses %j", async (question, expected) => {
	const { explain } = await start();
	expect(await explain(question)).toBe(expected);
});

it.each([
	["/v1/kv/@?keys", "app", "none"],
	["/v1/kv/@?recurse", "app/", "nop/"],
	["/v1/kv/@", "app/a", "app/z"],
])("answers %s alike without a token, whether or not the name exists", async (path, present, absent) => {
	const { explain } = await start();
	const response = async (name: string) =>
		JSON.stringify(await explain({ Path: path.replace("@", name) }, "")).replaceAll(name, "@");
	expect(await response(present)).toBe(await response(absent));
	expect(await response(present)).toContain('"Partial":true');
});

it("names a refusal without a token, and no keys that a transaction leaves out", async () => {
	const { explain, web } = await start();
	expect(await explain({ Method: "PUT", Path: "/v1/kv/a" }, "")).toMatchObject({
		Allowed: false,
		Needs: [{ Permission: "key:write", Name: "a" }],
	});
	const tree = { Method: "PUT", Path: "/v1/txn", Body: JSON.stringify([{ KV: { Verb: "get-tree", Key: "app/" } }]) };
	expect(await explain(tree, "")).toContain("400 explaining a transaction requires a token");
	expect(JSON.stringify(await explain(tree, web.secretId))).not.toContain('"Name":"app/secret"');
	expect(JSON.stringify(await explain({ ...tree, AccessorID: web.accessorId }))).toContain('"Name":"app/secret"');
});
