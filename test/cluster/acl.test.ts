import { rm } from "node:fs/promises";
import { afterEach, describe, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { consulProgram } from "../support/dev-agents.ts";
import { onlyLong } from "../support/long.ts";
import { background, eventually } from "../support/programs.ts";
import { ClusterAgent } from "./cluster.ts";

const network = newNetwork();

// Tests access control with several agents: followers, client agents, and agents and datacenters of the real Consul,
// which exchange policies, roles and tokens with Consul's own calls.

const consul = consulProgram();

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

const ends: (() => Promise<unknown>)[] = [];
afterEach(async () => {
	for (const end of ends.splice(0).reverse()) await end();
});

type Maker = "disco" | "consul";

function startAgent(maker: Maker, host: string, args: readonly string[], copiesTokens = true): void {
	const dir = temporaryDir();
	ends.push(() => rm(dir, { recursive: true, force: true }));
	const words = [
		`-data-dir=${dir}`,
		"-retry-interval=500ms",
		"-log-level=warn",
		"-hcl",
		settings("dc1", copiesTokens),
		...args,
	];
	const name = `n${host.replaceAll(".", "-")}`;

	if (maker === "consul") {
		const own = ["agent", `-node=${name}`, `-bind=${host}`, `-client=${host}`];
		const agent = background(consul, [...own, ...words]);
		ends.push(() => agent.stop("SIGKILL"));
		return;
	}

	const agent = new ClusterAgent(name, host, words);
	agent.start();

	ends.push(async () => {
		agent.client.close();
		await agent.end("SIGKILL");
	});
}

interface Response {
	readonly status: number;
	readonly body: string;
}

async function send(host: string, method: string, path: string, body?: object, token = management): Promise<Response> {
	const text = body === undefined ? {} : { body: JSON.stringify(body) };
	const response = await fetch(`http://${host}:8500${path}`, { method, headers: { "X-Consul-Token": token }, ...text });
	return { status: response.status, body: await response.text() };
}

interface Created {
	readonly ID: string;
	readonly AccessorID: string;
	readonly SecretID: string;
}

async function create(host: string, path: string, body: object): Promise<Created> {
	const { status, body: text } = await send(host, "PUT", path, body);
	expect(status, text).toBe(200);
	return JSON.parse(text) as Created;
}

/**
 * Resolves when the agent responds and knows the token. A server that could not reach the primary datacenter grants the
 * management token its permissions a second later.
 */
async function waitUntilReady(host: string, secret = management): Promise<void> {
	await eventually(`${host} knows the token`, async () => {
		// With `stale`, a follower responds from its own state.
		const response = await send(host, "GET", "/v1/acl/token/self?stale", undefined, secret).catch(() => undefined);
		if (response?.status !== 200 || secret !== management) return response?.status === 200;
		return (await send(host, "GET", "/v1/agent/self")).status === 200;
	});
}

/** Creates a policy, a role and a token for the service `web` through this agent, and returns the token. */
async function createToken(host: string): Promise<Created> {
	await create(host, "/v1/acl/policy", { Name: "web", Rules: 'service "web" { policy = "write" }' });
	await create(host, "/v1/acl/role", {
		Name: "r",
		Policies: [{ Name: "web" }],
		ServiceIdentities: [{ ServiceName: "api" }],
	});
	return create(host, "/v1/acl/token", { Roles: [{ Name: "r" }] });
}

/** Asserts that the token may register `web` and `api` on this agent, but not `db`. */
async function expectPermissions(host: string, { SecretID, AccessorID }: Created): Promise<void> {
	const register = (Name: string) => send(host, "PUT", "/v1/agent/service/register", { Name }, SecretID);
	for (const name of ["web", "api"]) expect(await register(name)).toMatchObject({ status: 200 });
	expect(await register("db")).toEqual({
		status: 403,
		body: `Permission denied: token with AccessorID '${AccessorID}' lacks permission 'service:write' on "db"`,
	});
}

describe("tokens and their permissions", () => {
	it("are the same at every server and client agent", async () => {
		const hosts = [1, 2, 3, 4].map((number) => `${network}.${number}`);
		const [first = "", , , last = ""] = hosts;

		for (const host of hosts) {
			const role = host === last ? [] : ["-server", "-bootstrap-expect=3"];
			startAgent("disco", host, [...role, ...hosts.slice(0, 3).map((each) => `-retry-join=${each}`)]);
		}

		for (const host of hosts) await waitUntilReady(host);
		const token = await createToken(last);

		for (const host of hosts) {
			// A follower learns of a change with the leader's next message.
			await waitUntilReady(host, token.SecretID);
			await expectPermissions(host, token);
		}

		// A token is valid immediately on the server that created it, even if that server is a follower.
		for (const host of hosts.slice(0, 3)) {
			await expectPermissions(host, await create(host, "/v1/acl/token", { Roles: [{ Name: "r" }] }));
		}

		await send(first, "DELETE", `/v1/acl/token/${token.AccessorID}`);
		for (const host of hosts.slice(0, 3)) {
			await eventually(`${host} has deleted the token`, async () => {
				return (await send(host, "GET", "/v1/agent/services", undefined, token.SecretID)).status === 403;
			});
		}
	});

	it.each([
		["disco", "consul", newNetwork()],
		["consul", "disco", newNetwork()],
	] as const)("with a server of %s, a client agent of %s finds them", async (server, client, prefix) => {
		const [serverHost, clientHost] = [`${prefix}.1`, `${prefix}.2`];
		startAgent(server, serverHost, ["-server", "-bootstrap-expect=1"]);
		startAgent(client, clientHost, [`-retry-join=${serverHost}`]);
		await waitUntilReady(clientHost);
		await expectPermissions(clientHost, await createToken(clientHost));
		if (server === "consul") return;
		const template = { TemplateName: "builtin/service", TemplateVariables: { Name: "tpl" } };
		const token = await create(serverHost, "/v1/acl/token", { TemplatedPolicies: [template] });
		const service = { Name: "tpl" };
		const registered = await send(clientHost, "PUT", "/v1/agent/service/register", service, token.SecretID);
		expect(registered).toMatchObject({ status: 200 });
	});

	it.each([
		["disco", "disco", newNetwork()],
		...onlyLong(["disco", "consul", newNetwork()], ["consul", "disco", newNetwork()]),
	] as const)("of a primary datacenter of %s are copied to one of %s", async (primary, secondary, prefix) => {
		const [near, far] = [`${prefix}.1`, `${prefix}.2`];
		startAgent(primary, near, ["-server", "-bootstrap-expect=1", "-datacenter=dc1"]);
		await waitUntilReady(near);

		const joining = [`-retry-join-wan=${near}`, "-retry-interval-wan=500ms"];
		startAgent(secondary, far, ["-server", "-bootstrap-expect=1", "-datacenter=dc2", ...joining]);
		await waitUntilReady(far);

		const token = await createToken(near);
		const isKnown = async () =>
			(await send(far, "GET", "/v1/acl/token/self", undefined, token.SecretID)).status === 200;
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
	});

	it.each([["disco", newNetwork()], ...onlyLong(["consul", newNetwork()])] as const)(
		"of a primary datacenter of %s are looked up there if they are not copied",
		async (primary, prefix) => {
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
		},
	);
});
