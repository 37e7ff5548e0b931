import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent, wordsOf } from "../support/agent-process.ts";
import { eventually, succeed } from "../support/programs.ts";
import { secureMachines } from "./secure-machines.ts";

const network = newNetwork();

// Tests real Consul client agents in a cluster created by `disco cluster init`.

const hosts = { s1: `${network}.1`, k1: `${network}.2`, k2: `${network}.3` } as const;
const { dir, disco, start, readProfile } = secureMachines<"s1">(hosts);
const clients: Client[] = [];
let server: Client;

function clientOf(address: string, token: string): Client {
	const client = createClient({ address, token });
	clients.push(client);
	return client;
}

/** Runs the script that disco prints, and then the agent with nothing but its files. */
async function startConsul(node: "k1" | "k2", token: string, ...options: readonly string[]): Promise<Client> {
	const files = join(dir, node);
	const script = await disco(
		"cluster",
		"token",
		"create",
		"-consul",
		`-node=${node}`,
		`-config-dir=${files}`,
		...options,
		"client",
	);

	await succeed("sh", ["-c", script]);
	const args = [`-config-dir=${files}`, `-data-dir=${join(dir, `${node}-data`)}`];
	launchAgent(args, { words: wordsOf("consul"), host: hosts[node], dir });

	const client = clientOf(`${hosts[node]}:8500`, token);
	await eventually(`${node} has a server`, async () => (await client.status.leader()) !== "");
	return client;
}

describe("client agents of Consul", () => {
	let certified: Client;
	let asking: Client;

	beforeAll(async () => {
		start("s1", "init");
		const profile = await eventually("the profile", readProfile);
		server = clientOf(profile.address, profile.token);
		certified = await startConsul("k1", profile.token);
		asking = await startConsul("k2", profile.token, "-auto-encrypt");
	});
	afterAll(() => {
		for (const client of clients) client.close();
	});

	it("read, write and follow services with the printed configuration", async () => {
		for (const [node, client] of Object.entries({ k1: certified, k2: asking })) {
			const seen = eventually(`the service of ${node}`, async () => {
				const { index, value } = await client.health.service(node, { passing: true });
				return value.length > 0 || (await client.health.service(node, { index, waitMs: 5_000 })).value.length > 0;
			});
			await client.agent.registerService({ Name: node, Port: 80 });
			expect(await seen).toBe(true);
			await eventually(
				`${node} is in the catalog`,
				async () => (await server.catalog.service(node)).value.length === 1,
			);
		}
		expect(await disco("cluster", "status")).toMatch(/^k1 +client \(Consul\) +alive/m);
	});

	it("renew their certificate", async () => {
		const expiry = async () => (await server.membership.agents()).find(({ Node }) => Node === "k2")?.CertificateExpires;
		const before = await expiry();
		// A new token makes Consul ask for a new certificate.
		const { SecretID: token = "" } = await server.acl.createToken({
			NodeIdentities: [{ NodeName: "k2", Datacenter: "dc1" }],
		});
		await asking.agent.setToken("agent", token);
		await eventually("a new certificate", async () => (await expiry()) !== before);
		await asking.kv.put("still", "works");
	});

	it("are refused after they were removed", async () => {
		await disco("cluster", "remove", "k2");
		await expect(asking.kv.put("after", "removal")).rejects.toThrow();
		expect(await certified.kv.put("after", "removal")).toBe(true);
	});
});
