import { afterEach, describe, expect, it, vi } from "vitest";
import { FakeClock } from "../../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import {
	type AclEndpoints,
	type AclPolicyRecord,
	type AclToken,
	type Endpoints,
	openToAll,
} from "../../../endpoints/index.ts";
import type { Permission } from "../../../security/policy/index.ts";
import { agent, closeAgents } from "../../testing/test-agent.ts";

afterEach(closeAgents);

const id = "9c1bb9d7-29b4-4cf1-92f4-5b2eb1d0a1b5";
const indexes = { createIndex: 5, modifyIndex: 6 };
const grants = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
const policy: AclPolicyRecord = { id, name: "p", description: "", rules: "", datacenters: [], ...indexes };
const token: AclToken = {
	...grants,
	...indexes,
	accessorId: id,
	secretId: "secret",
	name: "",
	description: "d",
	policies: [{ id, name: "p" }],
	roles: [],
	serviceIdentities: [{ service: "web", datacenters: [] }],
	templatedPolicies: [{ template: "builtin/node", name: "n1", datacenters: ["dc1"] }],
	local: true,
	authMethod: "",
	createdMs: 0,
	expiresMs: 60_000,
};

/** Starts an agent whose servers have one policy and one token, and records each method call with its arguments. */
async function start() {
	const calls: (readonly [string, unknown])[] = [];
	const response = (value: unknown) => ({ value, index: 7, knownLeader: true, lastContactMs: 0 });
	const responses: Readonly<Record<string, (asked: never) => unknown>> = {
		policy: (asked: { readonly id?: string }) => response(asked.id === id ? policy : undefined),
		policies: () => response([policy]),
		setPolicy: (given: object) => ({ ...given, ...indexes }),
		token: () => response(token),
		role: () => response(undefined),
		setToken: () => token,
		bootstrap: () => token,
		deletePolicy: () => undefined,
		expandedToken: () =>
			response({ token, policies: [policy], roles: [], defaultPolicy: "deny", downPolicy: "extend-cache" }),
	};

	const acl = new Proxy({} as AclEndpoints, {
		get: (_, method: string) => async (asked: never) => {
			calls.push([method, asked]);
			return responses[method]?.(asked);
		},
	});

	const { base } = await agent({}, { endpoints: openToAll({ acl } as Endpoints) });
	const send = async (request: string, body?: unknown) => {
		const [method = "", path = ""] = request.split(" ");
		const response = await fetch(`${base}/v1/acl/${path}`, {
			method,
			...(body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) }),
		});
		const text = await response.text();
		return { status: response.status, body: text.startsWith("{") || text.startsWith("[") ? JSON.parse(text) : text };
	};

	return { send, calls };
}

const policyHash = "s4paakKwjE4fk+YFGs/2TJ5AoL/EPHHgYHIZWoThzD0=";
const policyResponse = { ID: id, Name: "p", Description: "", Hash: policyHash, CreateIndex: 5, ModifyIndex: 6 };
const tokenResponse = {
	AccessorID: id,
	SecretID: "secret",
	Description: "d",
	Policies: [{ ID: id, Name: "p" }],
	ServiceIdentities: [{ ServiceName: "web" }],
	TemplatedPolicies: [{ TemplateName: "builtin/node", TemplateVariables: { Name: "n1" }, Datacenters: ["dc1"] }],
	Local: true,
	ExpirationTime: "1970-01-01T00:01:00Z",
	CreateTime: "1970-01-01T00:00:00Z",
	Hash: expect.any(String),
	CreateIndex: 5,
	ModifyIndex: 6,
};

describe("/v1/acl/", () => {
	// Recorded from Consul 1.14.4.
	it.each([
		["GET policies", undefined, 200, [{ ...policyResponse, Datacenters: null }]],
		[`GET policy/${id}`, undefined, 200, { ...policyResponse, Rules: "" }],
		["GET policy/", undefined, 400, "Missing policy ID"],
		["GET policy/name/", undefined, 400, "Missing policy Name"],
		["GET policy/name/x", undefined, 403, "ACL not found"],
		[`DELETE policy/${id}`, undefined, 200, "true"],
		["PUT policy", "{", 400, "Policy decoding failed: unexpected EOF"],
		["PUT policy", "", 400, "Policy decoding failed: EOF"],
		["PUT policy", { Nme: "x" }, 400, 'Policy decoding failed: json: unknown field "Nme"'],
		["PUT policy", { ID: id }, 400, "Cannot specify the ID when creating a new policy"],
		[`PUT policy/${id}`, { ID: "x" }, 400, "Policy ID in URL and payload do not match"],
		["GET role/", undefined, 400, "Missing role ID"],
		["GET roles?ns=x", undefined, 400, 'Invalid query parameter: "ns" - Namespaces are a Consul Enterprise feature'],
		["PUT bootstrap?ns=x", undefined, 200, { ID: "secret", ...tokenResponse }],
		[`GET role/${id}`, undefined, 404, ""],
		[`GET token/${id}`, undefined, 200, tokenResponse],
		["PUT token", {}, 200, tokenResponse],
		["PUT bootstrap", undefined, 200, { ID: "secret", ...tokenResponse }],
		["PUT token", { Rules: "x" }, 500, "Rules cannot be specified for this token"],
	])("%s %j answers %d", async (request, body, status, expected) => {
		const { send } = await start();
		expect(await send(request, body)).toEqual({ status, body: expected });
	});

	it("returns 401 while access control is off", async () => {
		const { base } = await agent();
		for (const path of ["tokens", "policy/x", "templated-policies"]) {
			const response = await fetch(`${base}/v1/acl/${path}`);
			expect([response.status, await response.text()]).toEqual([401, "ACL support disabled"]);
		}
	});

	it("shows everything that determines a token's permissions", async () => {
		const { send } = await start();
		expect((await send(`GET token/${id}?expanded`)).body).toEqual({
			...tokenResponse,
			ExpandedPolicies: [{ ...policyResponse, Rules: "" }],
			ExpandedRoles: null,
			NamespaceDefaultPolicyIDs: null,
			NamespaceDefaultRoleIDs: null,
			AgentACLDefaultPolicy: "deny",
			AgentACLDownPolicy: "extend-cache",
			ResolvedByAgent: "n1",
		});
	});

	it("accepts a token as it was read, and names in any case", async () => {
		const { send, calls } = await start();
		await send(`PUT token/${id}`, { ...(await send(`GET token/${id}`)).body, description: "new" });
		expect(calls.at(-1)).toEqual([
			"setToken",
			{
				accessorId: id,
				secretId: "secret",
				name: "",
				description: "new",
				policies: [{ id }],
				roles: [],
				serviceIdentities: [{ service: "web", datacenters: [] }],
				nodeIdentities: [],
				templatedPolicies: [{ template: "builtin/node", name: "n1", datacenters: ["dc1"] }],
				local: true,
				expiresMs: 60_000,
			},
		]);
	});

	it("sorts the settings of auth methods, as Consul does", async () => {
		const { send, calls } = await start();
		await send("PUT auth-method/m", { Type: "jwt", MaxTokenTTL: "5m", Config: { b: [{ d: 1, c: 2 }], a: null } });
		const [, method] = calls.at(-1) ?? [];
		expect(JSON.stringify(method)).toBe(
			'{"name":"m","type":"jwt","displayName":"","description":"","maxTokenTtlMs":300000,"tokenLocality":"","config":{"a":null,"b":[{"c":2,"d":1}]}}',
		);
	});

	it("lists templated policies, and shows the policy that one makes", async () => {
		const { send } = await start();
		expect(Object.keys((await send("GET templated-policies")).body)).toContain("builtin/service");
		expect((await send("GET templated-policy/name/builtin/dns")).body).toMatchObject({
			TemplateName: "builtin/dns",
			Schema: "",
		});
		expect((await send("GET templated-policy/name/x")).status).toBe(404);
		const preview = await send("POST templated-policy/preview/builtin/node", { name: "n1" });
		expect(preview.body.Rules).toContain('node "n1" {\n\tpolicy = "write"\n}');
		expect((await send("POST templated-policy/preview/builtin/node")).status).toBe(400);
	});
});

it("only failed logins are limited for each address, whatever a proxy's header says", async () => {
	const acl = {
		async login({ bearerToken }: { readonly bearerToken: string }) {
			if (bearerToken === "valid") return token;
			throw new DiscoError("PERMISSION_DENIED", "Permission denied");
		},
	} as unknown as AclEndpoints;

	// The clock is frozen, so that rate limits do not refill.
	const clock = new FakeClock();
	const { base } = await agent({}, { endpoints: openToAll({ acl } as Endpoints), clock });

	const login = async (BearerToken: string, from: string) => {
		const body = JSON.stringify({ AuthMethod: "ci", BearerToken });
		const headers = { "X-Forwarded-For": from };
		const response = await fetch(`${base}/v1/acl/login`, { method: "POST", headers, body });
		return [response.status, await response.text()];
	};

	for (let count = 0; count < 10; count++) expect((await login("wrong", `10.0.0.${count}`))[0]).toBe(403);
	const after = vi.spyOn(clock, "after");
	const refused = login("wrong", "10.0.0.99");
	await expect.poll(() => after).toHaveBeenCalledWith(1_000, expect.anything());
	for (let count = 0; count < 15; count++) expect((await login("valid", "10.0.0.1"))[0]).toBe(200);

	clock.advance(1_000);
	expect(await refused).toEqual([429, expect.stringContaining("10 logins from 127.0.0.1 failed")]);
});

it("/v1/internal/acl/authorize asks about the caller's own permissions", async () => {
	const authorizer = {
		allows: ({ access }: Permission) => access === "read",
		allowsTree: () => false,
	};
	const permissions = { getPermissions: () => ({ accessorId: "a", permissions: authorizer }) };
	const { base } = await agent({}, { endpoints: openToAll({ acl: {} } as Endpoints), permissions });

	const ask = async (questions: unknown) => {
		const body = JSON.stringify(questions);
		const response = await fetch(`${base}/v1/internal/acl/authorize`, { method: "POST", body });
		return [response.status, await response.text()];
	};

	const question = { Resource: "key", Segment: "a", Access: "read" };
	expect(await ask([question, { Resource: "operator", Access: "write" }])).toEqual([
		200,
		'[{"Resource":"key","Segment":"a","Access":"read","Allow":true},{"Resource":"operator","Access":"write","Allow":false}]',
	]);
	expect(await ask([{ Resource: "intention", Access: "read" }])).toEqual([
		200,
		'[{"Resource":"intention","Access":"read","Allow":false}]',
	]);
	expect(await ask([{ Resource: "zap", Access: "read" }])).toEqual([400, 'Invalid ACL resource requested: "zap"']);
	expect(await ask([{ ...question, Access: "zap" }])).toEqual([400, "Invalid access level for key resource: zap"]);
	expect((await ask(new Array(65).fill(question)))[0]).toBe(400);
});
