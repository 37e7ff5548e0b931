import { afterEach, describe, expect, it } from "vitest";
import { FakeClock } from "../../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { silentLogger } from "../../../../lib/log/index.ts";
import { type AgentTokens, type LocalAgent, noAgentTokens } from "../../../local/index.ts";
import { compilePermissions, type PermissionsSource, parsePolicy } from "../../../security/policy/index.ts";
import type { HttpServerOptions } from "../../index.ts";
import { agent, closeAgents } from "../../testing/test-agent.ts";

afterEach(closeAgents);

/** Each request uses its policy text as its token, so that the test shows what the request may do. */
const permissions: PermissionsSource = {
	getPermissions: (token) => {
		if (token === "unknown") throw new DiscoError("ACL_NOT_FOUND", "ACL not found");
		const isAnonymous = token === "" || token === "everything";
		const rules = token === "everything" ? everything : token;
		return {
			accessorId: isAnonymous ? "anonymous" : "a1",
			permissions: compilePermissions([parsePolicy(rules, "")], "deny"),
		};
	},
};
const everything = `
	agent_prefix "" { policy = "write" } node_prefix "" { policy = "write" } service_prefix "" { policy = "write" }
	operator = "write"`;

const withRules = (rules: string) => (rules === "" ? {} : { "X-Consul-Token": encodeURIComponent(rules) });

async function start(parts: Partial<HttpServerOptions> = {}) {
	const decoded: PermissionsSource = {
		getPermissions: (token) => permissions.getPermissions(decodeURIComponent(token)),
	};
	const { base } = await agent({}, { permissions: decoded, tokens: noAgentTokens, ...parts });

	const ask = async (request: string, rules: string) => {
		const [method = "", path = "", ...body] = request.split(" ");
		const response = await fetch(`${base}${path}`, {
			method,
			headers: withRules(rules),
			...(body.length === 0 ? {} : { body: body.join(" ") }),
		});
		return { status: response.status, text: await response.text(), headers: response.headers };
	};

	for (const service of ["web", "db"]) {
		const body = JSON.stringify({ Name: service, ID: `${service}1`, Check: { CheckID: `c-${service}`, TTL: "1h" } });
		await ask(`PUT /v1/agent/service/register ${body}`, "everything");
	}

	await ask('PUT /v1/agent/check/register {"Name":"c-node","TTL":"1h"}', "everything");
	return ask;
}

/** Each request, and the permission that its denial mentions. Compared with Consul 1.14.4. */
const needs: readonly (readonly [request: string, permission: string, name: string])[] = [
	["GET /v1/agent/self", "agent:read", "n1"],
	["GET /v1/agent/metrics", "agent:read", "n1"],
	["GET /v1/agent/host", "operator:read", ""],
	["GET /v1/agent/service/web1", "service:read", "web"],
	["GET /v1/agent/health/service/id/web1", "service:read", "web"],
	["GET /v1/agent/health/service/name/web", "service:read", "web"],
	["GET /v1/agent/health/service/name/other", "service:read", "other"],
	["PUT /v1/agent/check/pass/c-web", "service:write", "web"],
	["PUT /v1/agent/check/pass/c-node", "node:write", "n1"],
	['PUT /v1/agent/check/update/c-web {"Status":"passing"}', "service:write", "web"],
	['PUT /v1/agent/check/register {"Name":"c2","TTL":"1h"}', "node:write", "n1"],
	['PUT /v1/agent/check/register {"Name":"c2","TTL":"1h","ServiceID":"web1"}', "service:write", "web"],
	["PUT /v1/agent/check/deregister/c-web", "service:write", "web"],
	['PUT /v1/agent/service/register {"Name":"web"}', "service:write", "web"],
	["PUT /v1/agent/service/maintenance/web1?enable=true", "service:write", "web"],
	["PUT /v1/agent/service/drain/web1", "service:write", "web"],
	["PUT /v1/disco/standby/web?containers=shop-web&enable=true", "service:write", "web"],
	["PUT /v1/agent/service/deregister/web1", "service:write", "web"],
	["PUT /v1/agent/maintenance?enable=true", "node:write", "n1"],
	["PUT /v1/agent/reload", "agent:write", "n1"],
	["PUT /v1/agent/leave", "agent:write", "n1"],
	['PUT /v1/agent/token/agent {"Token":"x"}', "agent:write", "n1"],
];

describe("the agent's own endpoints", () => {
	it.each(needs)("%s needs %s", async (request, permission, name) => {
		const ask = await start();
		const [resource = "", level = ""] = permission.split(":");
		const on = name === "" ? "" : ` on "${name}"`;
		const rule = name === "" ? `${resource} = "${level}"` : `${resource} "${name}" { policy = "${level}" }`;
		expect(await ask(request, "")).toMatchObject({
			status: 403,
			text: `Permission denied: token with AccessorID 'anonymous' lacks permission '${permission}'${on}`,
		});
		// The required rule is sufficient: the response is the same as for a token with all permissions.
		expect([200, 404, 429, 503]).toContain((await ask(request, rule)).status);
		expect((await ask(request, "unknown")).text).toBe("ACL not found");
	});

	it.each([
		["PUT /v1/agent/join/127.0.0.1", "agent:write"],
		["PUT /v1/agent/force-leave/other", "operator:write"],
		["GET /v1/agent/monitor", "agent:read"],
	])("refuse %s without %s", async (request, permission) => {
		const ask = await start();
		expect((await ask(request, "")).text).toContain(`lacks permission '${permission}'`);
	});

	it("report what does not exist before they check permissions", async () => {
		const ask = await start();
		for (const request of [
			"GET /v1/agent/service/other",
			"GET /v1/agent/health/service/id/other",
			"PUT /v1/agent/service/deregister/other",
			"PUT /v1/agent/service/maintenance/other?enable=true",
			"PUT /v1/agent/check/pass/other",
			"PUT /v1/agent/check/deregister/other",
		]) {
			expect([request, (await ask(request, "")).status]).toEqual([request, 404]);
			expect([request, (await ask(request, "unknown")).status]).toEqual([request, 403]);
		}
	});

	it("also protect the service or check that a registration replaces", async () => {
		const ask = await start();
		const web = 'service "web" { policy = "write" }';
		const service = await ask('PUT /v1/agent/service/register {"Name":"web","ID":"db1"}', web);
		expect(service.text).toMatch(/'service:write' on "db"/);
		const check = await ask('PUT /v1/agent/check/register {"Name":"c-db","TTL":"1h","ServiceID":"web1"}', web);
		expect(check.text).toMatch(/'service:write' on "db"/);
	});

	it("leave out what the token may not read, and say so only to callers with a token", async () => {
		const ask = await start();
		const list = async (path: string, rules: string) => {
			const { text, headers } = await ask(`GET ${path}`, rules);
			return [Object.keys(JSON.parse(text) as object), headers.get("x-consul-results-filtered-by-acls")];
		};
		const web = 'service "web" { policy = "read" }';
		expect(await list("/v1/agent/services", web)).toEqual([["web1"], "true"]);
		expect(await list("/v1/agent/services?filter=Service==web", web)).toEqual([["web1"], null]);
		expect(await list("/v1/agent/services?filter=Service==db", web)).toEqual([[], "true"]);
		expect(await list("/v1/agent/services", "")).toEqual([[], null]);
		expect(await list("/v1/agent/checks", web)).toEqual([["c-web"], "true"]);
		expect(await list("/v1/agent/checks", 'node "n1" { policy = "read" }')).toEqual([["c-node"], "true"]);
		expect(await list("/v1/agent/checks", "everything")).toEqual([["c-db", "c-node", "c-web"], null]);
	});

	it("ignore even unknown tokens where nothing is protected", async () => {
		const ask = await start();
		for (const path of ["/v1/agent/connect/ca/roots", "/v1/status/leader", "/v1/agent/version"])
			expect([path, (await ask(`GET ${path}`, "unknown")).status]).toEqual([path, 200]);
	});
});

describe("requests without a token", () => {
	const tokens: AgentTokens = { ...noAgentTokens, forRequests: () => "everything" };

	it("use the agent's default token", async () => {
		const ask = await start({ tokens });
		expect((await ask("GET /v1/agent/self", "")).status).toBe(200);
		expect((await ask("GET /v1/agent/self", 'operator = "read"')).status).toBe(403);
	});

	it("register services that follow the default token when it changes", async () => {
		const kept: string[] = [];
		const local = {
			services: () => new Map(),
			registerService: async (_service: unknown, _checks: unknown, { token }: { readonly token: string }) =>
				void kept.push(token),
		} as unknown as LocalAgent;
		const { base } = await agent({}, { permissions, tokens, local });
		const register = (body: object, headers = {}) =>
			fetch(`${base}/v1/agent/service/register`, { method: "PUT", body: JSON.stringify(body), headers });
		await register({ Name: "web" });
		await register({ Name: "web" }, { "X-Consul-Token": 'service "web" { policy = "write" }' });
		await register({ Name: "web", Token: "own" });
		expect(kept).toEqual(["", 'service "web" { policy = "write" }', "own"]);
	});
});

describe("a token that loses its permissions during a request", () => {
	async function startRevocable() {
		const state = { isRevoked: false, asked: 0 };
		const revocable: PermissionsSource = {
			getPermissions: (token) => {
				if (token !== "root") state.asked++;
				const isAllowed = token === "root" || !state.isRevoked;
				return { accessorId: "a1", permissions: compilePermissions([], isAllowed ? "allow" : "deny") };
			},
		};

		const logs: ((line: string) => void)[] = [];
		const logger = {
			...silentLogger,
			tap: (_format: unknown, listener: (line: string) => void) => {
				logs.push(listener);
				return () => undefined;
			},
		};

		const clock = new FakeClock();
		const { base } = await agent({}, { permissions: revocable, logger, clock });
		const register = (port: number) =>
			fetch(`${base}/v1/agent/service/register?token=root`, {
				method: "PUT",
				body: JSON.stringify({ Name: "web", Port: port }),
			});

		await register(1);
		return { base, clock, logs, register, state };
	}

	it("does not see a service's change", async () => {
		const { base, register, state } = await startRevocable();
		const first = await fetch(`${base}/v1/agent/service/web`);
		const hash = first.headers.get("x-consul-contenthash") ?? "";
		const { asked } = state;
		const waiting = fetch(`${base}/v1/agent/service/web?hash=${hash}`);
		await expect.poll(() => state.asked).toBeGreaterThan(asked);
		state.isRevoked = true;
		expect((await register(2)).status).toBe(200);
		expect((await waiting).status).toBe(403);
	});

	it("sees no more of the log", async () => {
		const { base, clock, logs, state } = await startRevocable();
		const response = await fetch(`${base}/v1/agent/monitor`);
		const reader = response.body?.getReader();
		logs[0]?.("first");
		expect(new TextDecoder().decode((await reader?.read())?.value)).toContain("first");
		state.isRevoked = true;
		clock.advance(1_000);
		logs[0]?.("second");
		expect((await reader?.read())?.done).toBe(true);
	});
});

describe("/v1/agent/token", () => {
	it("sets the tokens by their present and older names", async () => {
		const replaced: unknown[] = [];
		const tokens: AgentTokens = { ...noAgentTokens, replace: async (...given) => void replaced.push(given) };
		const ask = await start({ tokens });
		const names = ["default", "acl_token", "agent_master", "acl_replication_token", "dns"];
		for (const name of names) await ask(`PUT /v1/agent/token/${name} {"Token":"t"}`, "everything");
		expect(replaced).toEqual([
			["default", "t"],
			["default", "t"],
			["agent_recovery", "t"],
			["replication", "t"],
			["dns", "t"],
		]);
		expect(await ask('PUT /v1/agent/token/zap {"Token":"t"}', "everything")).toMatchObject({
			status: 404,
			text: 'Token "zap" is unknown',
		});
		expect(await ask('PUT /v1/agent/token/agent {"Token":"t","Other":1}', "everything")).toMatchObject({
			status: 400,
			text: 'Request decode failed: json: unknown field "Other"',
		});
		expect((await ask("PUT /v1/agent/token/agent {", "everything")).text).toBe("Request decode failed: unexpected EOF");
	});

	it("is off while ACLs are off", async () => {
		const { base } = await agent();
		const response = await fetch(`${base}/v1/agent/token/agent`, { method: "PUT", body: '{"Token":"t"}' });
		expect([response.status, await response.text()]).toEqual([401, "ACL support disabled"]);
	});
});
