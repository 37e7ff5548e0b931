import { expect } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent, type Maker, wordsOf } from "../support/agent-process.ts";
import { eventually } from "../support/programs.ts";

const management = "6e0f2c1a-2f35-4b43-9d3c-6a1f0d1c9b7e";
const settings = (primary: string, copiesTokens: boolean) => `
	primary_datacenter = "${primary}"
	performance { raft_multiplier = 1 }
	acl {
		enabled = true
		default_policy = "deny"
		enable_token_replication = ${copiesTokens}
		token_ttl = "2s"
		tokens { initial_management = "${management}" agent = "${management}" replication = "${management}" }
	}`;

export function startAgent(maker: Maker, host: string, args: readonly string[], copiesTokens = true): void {
	const dir = temporaryDir();
	const own = [`-node=n${host.replaceAll(".", "-")}`, `-data-dir=${dir}`, "-retry-interval=500ms", "-log-level=warn"];
	const line = [...own, "-hcl", settings("dc1", copiesTokens), ...args];
	launchAgent(line, { words: wordsOf(maker), host, dir, until: "test" });
}

interface Response {
	readonly status: number;
	readonly body: string;
}

export async function send(
	host: string,
	method: string,
	path: string,
	body?: object,
	token = management,
): Promise<Response> {
	const text = body === undefined ? {} : { body: JSON.stringify(body) };
	const response = await fetch(`http://${host}:8500${path}`, { method, headers: { "X-Consul-Token": token }, ...text });
	return { status: response.status, body: await response.text() };
}

interface Created {
	readonly ID: string;
	readonly AccessorID: string;
	readonly SecretID: string;
}

export async function create(host: string, path: string, body: object): Promise<Created> {
	const { status, body: text } = await send(host, "PUT", path, body);
	expect(status, text).toBe(200);
	return JSON.parse(text) as Created;
}

/**
 * Resolves when the agent responds and knows the token. A server that could not reach the primary datacenter grants the
 * management token its permissions a second later.
 */
export async function waitUntilReady(host: string, secret = management): Promise<void> {
	await eventually(`${host} knows the token`, async () => {
		// With `stale`, a follower responds from its own state.
		const response = await send(host, "GET", "/v1/acl/token/self?stale", undefined, secret).catch(() => undefined);
		if (response?.status !== 200 || secret !== management) return response?.status === 200;
		return (await send(host, "GET", "/v1/agent/self")).status === 200;
	});
}

/** Creates a policy, a role and a token for the service `web` through this agent, and returns the token. */
export async function createToken(host: string): Promise<Created> {
	await create(host, "/v1/acl/policy", { Name: "web", Rules: 'service "web" { policy = "write" }' });
	await create(host, "/v1/acl/role", {
		Name: "r",
		Policies: [{ Name: "web" }],
		ServiceIdentities: [{ ServiceName: "api" }],
	});
	return create(host, "/v1/acl/token", { Roles: [{ Name: "r" }] });
}

/** Asserts that the token may register `web` and `api` on this agent, but not `db`. */
export async function expectPermissions(host: string, { SecretID, AccessorID }: Created): Promise<void> {
	const register = (Name: string) => send(host, "PUT", "/v1/agent/service/register", { Name }, SecretID);
	for (const name of ["web", "api"]) expect(await register(name)).toMatchObject({ status: 200 });
	expect(await register("db")).toEqual({
		status: 403,
		body: `Permission denied: token with AccessorID '${AccessorID}' lacks permission 'service:write' on "db"`,
	});
}

/** Asserts that a secondary datacenter copies tokens, policies and roles. */
export async function expectReplication(primary: Maker, secondary: Maker): Promise<void> {
	const prefix = newNetwork();
	const [near, far] = [`${prefix}.1`, `${prefix}.2`];
	startAgent(primary, near, ["-server", "-bootstrap-expect=1", "-datacenter=dc1"]);
	await waitUntilReady(near);

	const joining = [`-retry-join-wan=${near}`, "-retry-interval-wan=500ms"];
	startAgent(secondary, far, ["-server", "-bootstrap-expect=1", "-datacenter=dc2", ...joining]);
	await waitUntilReady(far);

	const token = await createToken(near);
	const isKnown = async () => (await send(far, "GET", "/v1/acl/token/self", undefined, token.SecretID)).status === 200;
	await eventually("the token is copied", isKnown);

	for (const path of ["policy/name/web", "role/name/r"]) {
		await eventually(`${path} is copied`, async () => (await send(far, "GET", `/v1/acl/${path}`)).status === 200);
	}

	await expectPermissions(far, token);
	// Global tokens are created in the primary datacenter, local ones where the request arrives.
	const global = await create(far, "/v1/acl/token", {});
	const local = await create(far, "/v1/acl/token", { Local: true });
	expect(await send(near, "GET", `/v1/acl/token/${global.AccessorID}`)).toMatchObject({ status: 200 });
	expect(await send(near, "GET", `/v1/acl/token/${local.AccessorID}`)).toMatchObject({ status: 403 });

	await send(near, "DELETE", `/v1/acl/token/${token.AccessorID}`);
	await eventually("the token is deleted", async () => !(await isKnown()));
}

/** Asserts that a secondary datacenter without token replication resolves tokens in the primary one. */
export async function expectLookup(primary: Maker): Promise<void> {
	const prefix = newNetwork();
	const [near, far, client] = [`${prefix}.1`, `${prefix}.2`, `${prefix}.3`];
	startAgent(primary, near, ["-server", "-bootstrap-expect=1", "-datacenter=dc1"], false);
	await waitUntilReady(near);

	const joining = [`-retry-join-wan=${near}`, "-retry-interval-wan=500ms"];
	startAgent("disco", far, ["-server", "-bootstrap-expect=1", "-datacenter=dc2", ...joining], false);
	startAgent("disco", client, ["-datacenter=dc2", `-retry-join=${far}`], false);
	for (const host of [far, client]) await waitUntilReady(host);

	const token = await createToken(near);
	const unknown = "0f6a6bd5-6a39-4d2b-8c88-3b3d5b0f5d52";

	for (const host of [far, client]) {
		await expectPermissions(host, token);
		expect(await send(host, "GET", "/v1/kv/a", undefined, unknown)).toEqual({ status: 403, body: "ACL not found" });
	}

	const seen = async (secret: string) => (await send(far, "GET", "/v1/health/service/web", undefined, secret)).body;
	await eventually("web is in the catalog", async () => (await seen(token.SecretID)).includes('"Service":"web"'));
	expect(await seen("")).toBe("[]");
	expect(await send(far, "GET", `/v1/acl/token/${token.AccessorID}`)).toMatchObject({ status: 200 });

	// A policy change takes effect as soon as it is replicated.
	const { ID } = JSON.parse((await send(near, "GET", "/v1/acl/policy/name/web")).body) as Created;
	await create(near, `/v1/acl/policy/${ID}`, { Name: "web", Rules: 'service "db" { policy = "write" }' });

	await eventually("the policy is copied", async () => {
		const registered = await send(far, "PUT", "/v1/agent/service/register", { Name: "db" }, token.SecretID);
		return registered.status === 200;
	});

	await send(near, "DELETE", `/v1/acl/token/${token.AccessorID}`);
	await eventually("the token is unknown", async () => {
		return (await send(far, "GET", "/v1/agent/services", undefined, token.SecretID)).status === 403;
	});
}
