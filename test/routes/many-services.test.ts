import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { newHost } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { consulProgram, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { newDir, register, startApplication, startBalancer, type TestBalancer } from "./support.ts";

/** More services than fit into two reads or two transactions. */
const names = Array.from({ length: 130 }, (_, number) => `App${number}`);
const urlOf = (name: string) => `http://${name.toLowerCase()}.example.com/`;

async function agentAt(...args: Parameters<typeof startDevAgent>) {
	const agent = await startDevAgent(...args);
	onTestFinished(agent.stop);
	return agent;
}

async function balancerAt(agent: string, env = {}) {
	const dir = newDir();
	onTestFinished(dir.remove);
	const balancer = await startBalancer({ host: newHost(), agent, dataDir: dir.path, env });
	onTestFinished(async () => void (await balancer.stop()));
	return balancer;
}

async function serve(client: Client, services: readonly string[], instance: string) {
	const application = await startApplication(newHost(), instance);
	onTestFinished(application.close);
	for (const name of services) await register(client, name, application, { route: urlOf(name) });
}

const problem = (balancer: TestBalancer, text: RegExp) =>
	eventually(`the problem ${text}`, async () => text.test((await balancer.status()).Balancer?.Problems.join() ?? ""));

test.each([
	{ name: "disco", status: 200, words: async () => discoWords },
	{ name: "Consul", status: 404, words: async () => [consulProgram()] as const },
])(
	"two balancers follow many services through a client agent whose server is $name",
	{ timeout: 180_000 },
	async ({ status, words }) => {
		const [server, host, dir] = [newHost(), newHost(), newDir()];
		onTestFinished(dir.remove);
		const { client } = await agentAt(await words(), server);
		const flags = ["-node=client", `-retry-join=${server}`, `-data-dir=${join(dir.path, "agent")}`];
		launchAgent(flags, { host, until: "test" });
		await serve(client, names, "a");

		const address = `${host}:8500`;
		await eventually(
			"a server",
			async () => (await fetch(`http://${address}/v1/disco/service-changes`)).status === status,
		);

		const [balancer] = await Promise.all([balancerAt(address), balancerAt(address)]);
		for (const name of names) await balancer.until(urlOf(name), "a");
		await eventually("all owners", async () => (await client.kv.list(routeKeys.owners)).value.length === names.length);
		await serve(client, ["App1", "new"], "b");
		for (const name of ["App1", "new"]) await balancer.until(urlOf(name), "b");
		await client.agent.deregisterService("App2");
		await balancer.report("http://app2.example.com", "App2", ({ Total }) => Total === 0);
	},
);

test("keeps the instances after the agent has lost its data", async () => {
	const host = newHost();
	const first = await agentAt(discoWords, host);
	await serve(first.client, [...names, "shop"], "a");
	const balancer = await balancerAt(first.address);
	await balancer.until(urlOf("shop"), "a");
	await first.stop();
	const { client } = await agentAt(discoWords, host);
	await problem(balancer, /the agent has lost its instances/);
	expect((await balancer.ask(urlOf("shop"))).echo?.instance).toBe("a");
	await serve(client, ["shop"], "b");
	await balancer.until(urlOf("shop"), "b");
});

/** Starts an agent whose access control denies by default. `put` sends a request to its API for policies and tokens. */
async function guardedAgent() {
	const hcl = 'acl { enabled = true default_policy = "deny" tokens { initial_management = "root" agent = "root" } }';
	const { address } = await agentAt(discoWords, newHost(), ["-hcl", hcl]);
	const client = createClient({ address, token: "root" });
	onTestFinished(() => client.close());
	const put = async (path: string, json: object) =>
		JSON.parse((await client.call({ method: "PUT", path: `/v1/acl/${path}`, json })).body.toString());
	return { address, client, put };
}

test("keeps the instances that the token may no longer read, and notices a new right", async () => {
	const { address, client, put } = await guardedAgent();
	const policy = (service: string) => ({
		Name: "balancer",
		Rules: `node_prefix "" { policy = "read" } key_prefix "" { policy = "write" } service "${service}" { policy = "read" }`,
	});
	const { ID } = await eventually("a policy", () => put("policy", policy("shop")));
	const { SecretID } = await put("token", { Policies: [{ ID }] });

	await serve(client, ["shop", "blog"], "a");
	const balancer = await balancerAt(address, { CONSUL_HTTP_TOKEN: SecretID });
	await balancer.until(urlOf("shop"), "a");
	expect((await balancer.ask(urlOf("blog"))).status).toBe(404);

	await put(`policy/${ID}`, policy("blog"));
	await balancer.until(urlOf("blog"), "a");
	await problem(balancer, /lacks permission 'service:read' on "shop"/);
	expect((await balancer.ask(urlOf("shop"))).echo?.instance).toBe("a");
});

test("closes the routes while the token hides the set of options for all routes", async () => {
	const { address, client, put } = await guardedAgent();
	const policy = (right: string) => ({
		Name: "balancer",
		Rules: `node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } key_prefix "" { policy = "write" }
			key "${routeKeys.options}default" { policy = "${right}" }`,
	});
	const { ID } = await eventually("a policy", () => put("policy", policy("deny")));
	const { SecretID } = await put("token", { Policies: [{ ID }] });

	await serve(client, ["shop"], "a");
	const balancer = await balancerAt(address, { CONSUL_HTTP_TOKEN: SecretID });
	await balancer.until(urlOf("shop"), "a");

	const status = () => expect.poll(async () => (await balancer.ask(urlOf("shop"))).status, { timeout: 90_000 });
	await client.kv.put(`${routeKeys.options}default`, "allow=192.0.2.0/24");
	await balancer.report("http://shop.example.com", "shop", ({ Problems }) =>
		/token needs key:read/.test(Problems.join()),
	);
	await status().toBe(503);
	await put(`policy/${ID}`, policy("read"));
	await status().toBe(403);
});

test("a reservation or a ban that the token no longer sees stays active, and is a problem", async () => {
	const { address, client, put } = await guardedAgent();
	const [reservation, ban] = [`${routeKeys.reserved}blog.example.com`, `${routeKeys.bans}hidden`];
	const policy = (hidden: string) => ({
		Name: "balancer",
		Rules: `node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } key_prefix "" { policy = "write" }
			key "${hidden}" { policy = "deny" }`,
	});
	const { ID } = await eventually("a policy", () => put("policy", policy("nothing")));
	const { SecretID } = await put("token", { Policies: [{ ID }] });
	const [first, second] = [newHost(), newHost()];
	await client.kv.put(reservation, "other");
	await client.kv.put(ban, first);
	await serve(client, ["shop", "blog"], "a");
	const balancer = await balancerAt(address, { CONSUL_HTTP_TOKEN: SecretID });
	await balancer.until(urlOf("shop"), 403, { from: first });

	await put(`policy/${ID}`, policy(ban));
	await client.kv.put(`${routeKeys.bans}visible`, second);
	await balancer.until(urlOf("shop"), 403, { from: second });
	await problem(balancer, /key:read for all keys in disco\/routes\/bans/);
	expect((await balancer.ask(urlOf("shop"), { from: first })).status).toBe(403);

	await put(`policy/${ID}`, policy(reservation));
	await client.kv.put(`${routeKeys.reserved}shop.example.com`, "shop");
	await problem(balancer, /key:read for all keys in disco\/routes\/reserved/);
	expect((await balancer.ask(urlOf("blog"))).status).toBe(404);
});
