import { afterEach, expect, it } from "vitest";
import { createClient } from "../../../client/index.ts";
import { ToolLog } from "../../datacenter/index.ts";
import { write } from "../../datacenter/testing/test-server.ts";
import {
	initialManagement,
	policy,
	startAclServer,
	token,
} from "../../security/authorization/acl/testing/acl-server.ts";
import { guardEndpoints } from "../../security/authorization/guard/guard-endpoints.ts";
import { createServerPermissions } from "../../security/authorization/guard/server-permissions.ts";
import { anonymousToken } from "../../security/policy/index.ts";
import { responseFilters } from "../response-filters.ts";
import { agent, closeAgents, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

const management = { ...write, token: initialManagement };

/** Starts an agent that denies by default. */
async function start() {
	const { endpoints: own, acl, store, clock } = await startAclServer();
	const parts = { datacenter: "dc1", clock, defaultPolicy: "deny", hash: String } as const;
	const permissions = createServerPermissions({ ...parts, tables: () => store.acl });
	const guard = { datacenter: "dc1", permissions, state: store, filters: responseFilters, keyListPolicy: false };
	const toolLog = new ToolLog(clock, "n1");
	const { base } = await agent(
		{ defaultAclPolicy: "deny" },
		{ permissions, toolLog, endpoints: guardEndpoints(own, guard) },
	);

	async function announce(ID: string, secret: string, Uses: readonly object[] = []) {
		const body = { Name: "tool", ID, Files: [{ Name: "a", Uses }] };
		return (await put(`${base}/v1/disco/announce`, body, { "X-Consul-Token": secret })).status;
	}

	return { base, acl, announce, toolLog, listed: () => toolLog.report().Tools.map(({ ID }) => ID) };
}

it("lists no tool without a token, even if it can work without one", async () => {
	const { acl, announce, listed } = await start();
	const uses = [{ Kind: "prefix", Name: "app/" }];
	expect([await announce("1", "", uses), await announce("2", "invented")]).toEqual([403, 403]);
	await acl.setPolicy(policy("app", { rules: 'key_prefix "app/" { policy = "read" }' }), management);
	await acl.setToken(token({ accessorId: anonymousToken.accessorId, policies: [{ name: "app" }] }), false, management);
	expect([await announce("3", "", uses), await announce("4", initialManagement)]).toEqual([403, 200]);
	expect(listed()).toEqual(["4"]);
});

it("keeps a tool whose token is deleted as a warning, but not on the word of another token", async () => {
	const { base, acl, announce, toolLog } = await start();
	const { secretId, accessorId } = await acl.setToken(token({}), true, management);
	const request = (secret: string) =>
		fetch(`${base}/v1/kv/a`, { headers: { "X-Consul-Token": secret, "X-Disco-Client": "tool;1;" } }).then((each) =>
			each.text(),
		);
	const isUnknown = () => toolLog.tools().map(({ Files }) => Files[0]?.IsUnknown === true);

	await announce("1", secretId);
	await announce("2", secretId);
	await acl.deleteToken(accessorId, management);
	await request("invented");
	expect(isUnknown()).toEqual([false, false]);
	await request(secretId);
	expect(isUnknown()).toEqual([true, false]);

	await announce("1", initialManagement);
	await request(secretId);
	expect(isUnknown()).toEqual([false, false]);
});

it("lets no token keep the tools of others out of the list", async () => {
	const { acl, announce, listed } = await start();
	const { secretId } = await acl.setToken(token({}), true, management);
	for (let id = 0; id < 64; id++) await announce(String(id), secretId);
	expect([await announce("more", secretId), await announce("real", initialManagement)]).toEqual([429, 200]);
	expect(await announce("63", secretId)).toBe(429);
	expect(listed()).toHaveLength(64);
	expect(listed()).toContain("real");
});

it("warns a program without a token that an empty response may hide entries", async () => {
	const { base } = await start();
	const told: unknown[] = [];
	const client = createClient({ address: base, onAllHidden: (...given) => told.push(given) });
	await client.health.service("web");
	await client.health.service("web", { token: initialManagement });
	client.close();
	expect(told).toEqual([["/v1/health/service/web", { lacksToken: true }]]);
});
