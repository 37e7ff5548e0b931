import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { type AgentProcess, launchAgent, type Maker, wordsOf } from "../support/agent-process.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";

export const secrets = {
	management: "5ec2e700-0000-4000-8000-000000000001",
	agent: "5ec2e700-0000-4000-8000-000000000002",
	recovery: "5ec2e700-0000-4000-8000-000000000003",
	web: "5ec2e700-0000-4000-8000-000000000004",
	exec: "5ec2e700-0000-4000-8000-000000000005",
	dns: "5ec2e700-0000-4000-8000-000000000006",
	unknown: "5ec2e700-0000-4000-8000-000000000007",
} as const;

interface StartedAgent extends AgentProcess {
	readonly dir: string;
}

/** Starts an agent whose tokens are only in a file that others cannot read. */
function startAgent(maker: Maker, host: string, settings: object, tokens: object): StartedAgent {
	const dir = temporaryDir();
	const file = join(dir, "agent.json");
	const acl = { enabled: true, default_policy: "deny", token_ttl: "1s", policy_ttl: "1s", role_ttl: "1s", tokens };
	const config = {
		data_dir: join(dir, "data"),
		node_name: `n${host.replaceAll(".", "-")}`,
		bind_addr: host,
		client_addr: host,
		log_level: "trace",
		disable_remote_exec: false,
		performance: { raft_multiplier: 1 },
		acl: { ...acl, enable_token_persistence: true },
		...settings,
	};

	writeFileSync(file, JSON.stringify(config));
	chmodSync(file, 0o600);
	const started = launchAgent([`-config-file=${file}`], { words: wordsOf(maker), dir, until: "test" });
	return { ...started, dir };
}

export async function send(host: string, request: string, token: string, body?: object) {
	const [method = "", path = ""] = request.split(" ");
	const text = body === undefined ? {} : { body: JSON.stringify(body) };
	const response = await fetch(`http://${host}:8500${path}`, { method, headers: { "X-Consul-Token": token }, ...text });
	return { status: response.status, text: await response.text() };
}

/** Starts a server and a client agent whose tokens have only the documented permissions. */
export async function startPair(server: Maker, client: Maker) {
	const prefix = newNetwork();
	const [serverHost, clientHost] = [`${prefix}.1`, `${prefix}.2`];
	const role = { server: true, bootstrap: true };
	const serverAgent = startAgent(server, serverHost, role, { initial_management: secrets.management });
	const manage = (request: string, body?: object) => send(serverHost, request, secrets.management, body);

	await eventually("the server knows its first token", async () => {
		const response = await manage("GET /v1/acl/tokens").catch(() => undefined);
		return response?.status === 200;
	});

	const permissions: Readonly<Record<string, string>> = {
		agent: `node_prefix "" { policy = "write" } service_prefix "" { policy = "read" } key_prefix "_rexec/" { policy = "write" }`,
		web: 'service "web" { policy = "write" }',
		exec: `agent_prefix "" { policy = "read" } session_prefix "" { policy = "write" } key_prefix "_rexec/" { policy = "write" }
			event "_rexec" { policy = "write" }`,
		dns: 'node_prefix "" { policy = "read" } service "web" { policy = "read" }',
	};

	for (const [name, rules] of Object.entries(permissions)) {
		expect(await manage("PUT /v1/acl/policy", { Name: name, Rules: rules })).toMatchObject({ status: 200 });
		const token = { SecretID: secrets[name as keyof typeof secrets], Policies: [{ Name: name }] };
		expect(await manage("PUT /v1/acl/token", token)).toMatchObject({ status: 200 });
	}
	expect(await manage("PUT /v1/agent/token/agent", { Token: secrets.agent })).toMatchObject({ status: 200 });

	const clientAgent = startAgent(
		client,
		clientHost,
		{ retry_join: [serverHost], retry_interval: "500ms" },
		{ agent: secrets.agent, agent_recovery: secrets.recovery },
	);

	await eventually("the client agent has registered its node", async () => {
		const { text } = await manage(`GET /v1/catalog/node/n${clientHost.replaceAll(".", "-")}`);
		return text.includes("consul-network-segment");
	});

	return { serverHost, clientHost, serverAgent, clientAgent, manage };
}

/**
 * Asserts that a client agent explains requests. Without a disco server, it explains only those that never reach a
 * server.
 */
async function expectExplanations(host: string, server: Maker): Promise<void> {
	const { text } = await send(host, "GET /v1/acl/token/self", secrets.web);
	const { AccessorID } = JSON.parse(text) as { readonly AccessorID: string };

	const explain = async (request: string, secret: string = secrets.management, body: object = {}) => {
		const [Method, Path] = request.split(" ");
		const question = { AccessorID, Method, Path, Body: JSON.stringify(body) };
		const response = await send(host, "POST /v1/acl/explain", secret, question);
		return response.status === 200 ? JSON.parse(response.text) : response;
	};

	const node = `n${host.replaceAll(".", "-")}`;
	const lacks = (Permission: string, Name: string) => ({ Needs: [{ Permission, Name, Allowed: false }] });
	expect(await explain("PUT /v1/agent/leave")).toMatchObject(lacks("agent:write", node));

	// The name of the service is known only from the agent's registrations.
	expect(await explain("PUT /v1/agent/service/deregister/id-of-web")).toMatchObject({
		Needs: [{ Permission: "service:write", Name: "web", Allowed: true }],
	});

	const refused = { status: 403, text: expect.stringContaining("lacks permission 'acl:read'") };
	expect(await explain("PUT /v1/agent/leave", secrets.dns)).toMatchObject(refused);

	if (server === "consul") {
		const elsewhere = { status: 400, text: expect.stringContaining("the servers cannot explain requests") };
		expect(await explain("PUT /v1/kv/app/color")).toMatchObject(elsewhere);
		return;
	}
	expect(await explain("PUT /v1/kv/app/color", secrets.dns)).toMatchObject(refused);
	expect(await explain("PUT /v1/session/create")).toMatchObject(lacks("session:write", node));

	const env = { CONSUL_HTTP_ADDR: `${host}:8500`, CONSUL_HTTP_TOKEN: secrets.management };
	const command = [program, "acl", "explain", "-accessor-id", AccessorID.slice(0, 8)];
	const denied = await outcome(process.execPath, [...command, "PUT", "/v1/kv/app/color"], { env });
	expect(denied).toMatchObject({ exitCode: 2, stdout: expect.stringContaining('Denied: key:write on "app/color"') });

	const allowed = await explain("PUT /v1/catalog/register", secrets.management, {
		Node: node,
		SkipNodeUpdate: true,
		Service: { ID: "unwanted", Service: "web" },
	});
	expect(allowed).toMatchObject({ Needs: [{ Permission: "service:write", Name: "web", Allowed: true }] });
	expect((await send(host, "GET /v1/catalog/service/web", secrets.management)).text).not.toContain("unwanted");
}

/**
 * Asserts that actions reach the client agent through the server, or that the response names the command to run
 * instead.
 */
async function expectActions(
	{ serverHost, clientHost, manage }: Awaited<ReturnType<typeof startPair>>,
	[server, client]: readonly [Maker, Maker],
): Promise<void> {
	const node = `/v1/disco/agents/n${clientHost.replaceAll(".", "-")}`;
	const host = server === "disco" ? serverHost : clientHost;
	const maintain = (token: string, enable = true) =>
		send(host, `PUT ${node}/service/maintenance/id-of-web?enable=${enable}&reason=update`, token);

	if (server === "consul" || client === "consul") {
		const command = expect.stringContaining("maint -enable -service=id-of-web -reason=update");
		expect(await maintain(secrets.web)).toMatchObject({ status: 500, text: command });
		return;
	}

	const passing = async () => (await manage("GET /v1/health/service/web?passing")).text.includes(clientHost);
	expect(await maintain(secrets.dns)).toMatchObject({ status: 403, text: expect.stringContaining("service:write") });
	expect(await maintain(secrets.web)).toMatchObject({ status: 200 });
	expect(await passing()).toBe(false);
	expect(await maintain(secrets.web, false)).toMatchObject({ status: 200 });
	expect(await passing()).toBe(true);
	expect(await send(host, `PUT ${node}/maintenance?enable=true`, secrets.web)).toMatchObject({ status: 403 });
	expect(await manage(`PUT ${node}/maintenance?enable=true`)).toMatchObject({ status: 200 });
	expect(await passing()).toBe(false);
	expect(await manage(`PUT ${node}/maintenance?enable=false`)).toMatchObject({ status: 200 });
	expect(await send(host, `PUT ${node}/service/deregister/id-of-web`, secrets.dns)).toMatchObject({ status: 403 });
}

/** Asserts that a client agent works with minimal permissions, and still resolves tokens without its server. */
export async function expectLeastPrivilege(server: Maker, client: Maker): Promise<void> {
	const pair = await startPair(server, client);
	const { clientHost, serverHost, serverAgent, manage } = pair;
	const web = { ID: "id-of-web", Name: "web", Check: { CheckID: "c", TTL: "1h", Status: "passing" } };
	expect(await send(clientHost, "PUT /v1/agent/service/register", secrets.web, web)).toMatchObject({ status: 200 });
	await eventually("the catalog has the service", async () =>
		(await manage("GET /v1/health/service/web?passing")).text.includes(clientHost),
	);
	if (client === "disco") await expectExplanations(clientHost, server);
	await expectActions(pair, [server, client]);
	const environment = { CONSUL_HTTP_ADDR: `${serverHost}:8500`, CONSUL_HTTP_TOKEN: secrets.exec };
	const run = [program, "exec", "-wait=4s", "echo", "done by $((40 + 2))"];
	const printed = await succeed(process.execPath, run, { env: environment });
	expect(printed.match(/done by 42/g)).toHaveLength(2);

	expect(await send(clientHost, "PUT /v1/agent/service/deregister/id-of-web", secrets.web)).toMatchObject({
		status: 200,
	});
	await eventually(
		"the catalog has removed the service",
		async () => (await manage("GET /v1/health/service/web")).text.trim() === "[]",
	);

	await serverAgent.stop("SIGKILL");
	const isKnown = (token: string) => send(clientHost, "GET /v1/agent/services", token);
	expect(await isKnown(secrets.web)).toMatchObject({ status: 200 });
	expect(await send(clientHost, "PUT /v1/agent/reload", secrets.recovery)).toMatchObject({ status: 200 });
	expect(await send(clientHost, "PUT /v1/agent/reload", secrets.unknown)).toMatchObject({ status: 403 });
}
